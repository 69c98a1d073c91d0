/** The processes of a history. */
import type { Contender } from '@hearsay/lease/src/contender.ts'
import type { MemberCase } from './case.ts'

/** A simulated process. It runs a sequence of contenders, each with a unique holder name. */
export interface Member {
  readonly index: number
  readonly traits: MemberCase
  contender: Contender | undefined
  holder: string
  terms: number
  /** The process's local clock. */
  clock: number
  /** The contender's next deadline, in true time. */
  deadlineAt: number
  /** Events queued while the process is paused. */
  readonly inbox: (() => void)[]
  stalledUntil: number
  isDown: boolean
  isWorking: boolean
  /** Whether the process is working and its signal has not aborted. */
  isOpen: boolean
  isEnding: boolean
  /** The store's grant count at the time of its last response to this process. */
  answeredGrant: number
  wantsNews: boolean
  /** Whether the process receives change notifications from the store. */
  isListening: boolean
  readonly cutUntil: { requests: number; answers: number; news: number }
  /** Arrival time of the last notification. Notifications arrive in order, except during a `lag` fault. */
  newsAt: number
  lagUntil: number
  lagMs: number
  repeatUntil: number
  repeatMs: number
}

export const newMember = (traits: MemberCase, index: number): Member => ({
  index,
  traits,
  contender: undefined,
  holder: '',
  terms: 0,
  clock: 0,
  deadlineAt: Number.POSITIVE_INFINITY,
  inbox: [],
  stalledUntil: 0,
  isDown: false,
  isWorking: false,
  isOpen: false,
  isEnding: false,
  answeredGrant: 0,
  wantsNews: false,
  isListening: false,
  cutUntil: { requests: 0, answers: 0, news: 0 },
  newsAt: 0,
  lagUntil: 0,
  lagMs: 0,
  repeatUntil: 0,
  repeatMs: 0,
})
