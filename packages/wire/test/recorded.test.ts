// Each of the five recorded versions of memberlist has vectors for every group. They are compared in recorded/.

import { describe, expect, it } from 'vitest'
import { libraries, type Vector, vectorsOf } from './recorded/vectors.ts'

const pinned = [
  'github.com/hashicorp/memberlist@v0.5.0',
  'github.com/hashicorp/memberlist@v0.5.4',
  'github.com/hashicorp/memberlist@v0.6.0',
  'github.com/hashicorp/memberlist@v0.7.0',
  'github.com/grafana/memberlist@v0.3.1-0.20260515134459-1798cf41aca7',
]
const files = ['messages', 'layers', 'encryption', 'packets', 'streams']

/** The kinds of vector that every version must have. The fork also has `snappy`. */
const kinds = {
  messages: [
    'ping',
    'ping without a source',
    'ping without a name',
    'sequence numbers',
    'addresses of a ping',
    'indirect ping',
    'ack',
    'nack and error',
    'suspect and dead',
    'alive',
    'alive with other versions',
    'push-pull header',
    'node state',
    'user header',
    'field types',
    'unusual forms',
  ],
  layers: [
    'lzw of text',
    'lzw of every byte',
    'lzw of random bytes',
    'lzw of zeros',
    'lzw of few values',
    'unusual lzw',
    'invalid lzw',
    'compressed message',
    'lzw limit',
    'checksum',
    'compound',
    'many parts',
    'split compound',
    'label',
    'label removed',
  ],
  encryption: ['sealed body', 'several keys', 'sealed frame', 'refused body'],
  packets: [
    'ping',
    'ack to the source',
    'ack to the sender',
    'gossip',
    'gossip of many',
    'probe of a suspect',
    'user message',
    'indirect ping',
    'relayed',
    'nack',
    'filling',
  ],
  streams: ['push-pull of a join', 'push-pull', 'push-pull of many members', 'user message', 'ping', 'error reply'],
}

it('vectors are recorded for five versions of memberlist', () => {
  expect(libraries.map(({ module, version }) => `${module}@${version}`)).toEqual(pinned)
})

describe.each(libraries)('$vectors', (library) => {
  const lines: readonly Vector[] = files.flatMap((file) => vectorsOf(library, file))
  const recorded = new Set(lines.map(({ id }) => id.split('/').slice(0, 2).join('/')))

  it.each(Object.entries(kinds))('has every required kind of vector for %s', (file, names) => {
    expect(names.filter((name) => !recorded.has(`${file}/${name}`))).toEqual([])
  })

  it('records the library name in each vector', () => {
    expect(new Set(lines.map(({ lib }) => lib))).toEqual(new Set([`${library.module}@${library.version}`]))
  })
})

it('the Grafana fork has Snappy vectors for blocks, packets and streams', () => {
  const fork = libraries.find(({ module }) => module.includes('grafana'))!
  expect(vectorsOf(fork, 'layers').some(({ id }) => id === 'layers/snappy')).toBe(true)
  for (const file of ['packets', 'streams'])
    expect(vectorsOf(fork, file).some(({ settings }) => settings.algorithm === 'snappy')).toBe(true)
})
