/** Building blocks of timed scripts. */
import { PACKET_BYTES, USUAL_VERSIONS } from '../generate.ts'
import type { MemberSettings } from '../observation.ts'
import type { Message } from '../steps.ts'
import { EXACT_MS } from './instants.ts'
import type { Detours, Script, Silence, Watch } from './script.ts'

/** Probe interval of memberlist's LAN preset. */
export const PROBE_INTERVAL_MS = 1000
/** Gossip interval of memberlist's LAN preset. */
export const GOSSIP_INTERVAL_MS = 200
/** Push/pull interval of memberlist's LAN preset. */
export const PUSH_PULL_INTERVAL_MS = 30_000
/** How long dead members receive gossip and their records are kept. */
export const TO_THE_DEAD_MS = 30_000

/** The port of every member. */
export const PORT = 7946
/** The address of a host, in hex. */
export const ip = (host: number): string => Buffer.from([10, 0, 0, host]).toString('hex')
/** Returns the `ip:port` of a host. */
export const endpoint = (host: number): string => `10.0.0.${host}:${PORT}`
/** Host number of the member under test. */
const OWN_HOST = 200
const STRANGER = endpoint(201)

/** Time at which the member learns of all hosts, before the first tick of any loop. */
const KNOWN_AT_MS = 50

/** Creates a period in which a host does not respond, by default until the script ends. */
export const silence = (host: number, fromMs: number, toMs = Number.MAX_SAFE_INTEGER): Silence => ({
  host,
  fromMs,
  toMs,
})
/** Returns the integers from 1 to `count`. */
export const range = (count: number): readonly number[] => Array.from({ length: count }, (_, index) => index + 1)

/** Creates an alive message for a host. */
export const aliveOf = (host: number, incarnation: number): Message => ({
  kind: 'alive',
  node: `n${host}`,
  incarnation,
  address: ip(host),
  port: PORT,
  versions: USUAL_VERSIONS,
})

/** Creates a packet input from a non-member. */
export const say = (atMs: number, ...messages: readonly Message[]): Script['inputs'][number] => ({
  atMs,
  step: { op: 'packet', from: STRANGER, messages },
})

/** Creates a suspect message. */
export const suspect = (host: number, incarnation: number, by: string): Message => {
  return { kind: 'suspect', node: `n${host}`, incarnation, by }
}

/** Creates the input that introduces all hosts with incarnation 1. */
function knowing(hosts: number): Script['inputs'][number] {
  const entries = range(hosts).map((host) => {
    return { node: `n${host}`, incarnation: 1, address: ip(host), port: PORT, versions: USUAL_VERSIONS, state: 0 }
  })
  return { atMs: KNOWN_AT_MS, step: { op: 'state', state: { join: false, entries, userState: '' } } }
}

/** A script whose optional fields take defaults. */
export interface Draft {
  readonly title: string
  readonly hosts: number
  readonly watches: readonly Watch[]
  readonly untilMs: number
  readonly inputs?: readonly Script['inputs'][number][]
  readonly silences?: readonly Silence[]
  readonly detours?: Partial<Detours>
  readonly settings?: Partial<MemberSettings>
}

/** Completes a draft. Push/pull is off by default, because it would resend the full state at a random time. */
export function script({ inputs = [], silences = [], detours, settings, ...rest }: Draft): Script {
  return {
    ...rest,
    inputs: [knowing(rest.hosts), ...inputs],
    silences,
    detours: { relays: 'nothing', streams: 'refused', ...detours },
    settings: {
      name: 'me',
      address: ip(OWN_HOST),
      port: PORT,
      meta: '',
      localState: '',
      ackPayload: '',
      hasHooks: false,
      refuseAlive: '',
      refuseMerge: '',
      deadNodeReclaimMs: 0,
      packetBytes: PACKET_BYTES,
      runsLoops: true,
      withoutLoops: ['pushPull'],
      ...settings,
    },
  }
}

/** Creates a watch whose events may differ only by the clock's sampling interval. */
export const exactly = (what: string, instants: Watch['instants']): Watch => ({ what, toleranceMs: EXACT_MS, instants })
