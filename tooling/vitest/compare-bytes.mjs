// Lets `toEqual` compare arrays of integers natively. By default it visits every number twice, as an element and as a
// property.

import { expect } from 'vitest'

const IS_INSTALLED = Symbol.for('hearsay.test.compareBytes')

const bytesOf = ({ buffer, byteOffset, byteLength }) => new Uint8Array(buffer, byteOffset, byteLength)

function compareBytes(a, b) {
  if (!ArrayBuffer.isView(a) || a.constructor !== b?.constructor) return undefined
  if (a instanceof Uint8Array) return Buffer.compare(a, b) === 0
  if (a instanceof Uint16Array || a instanceof Uint32Array || a instanceof Int32Array)
    return Buffer.compare(bytesOf(a), bytesOf(b)) === 0
  return undefined
}

// Vitest runs this module before each test file, but a worker keeps its testers, and calls all of them for each value.
if (!globalThis[IS_INSTALLED]) expect.addEqualityTesters([compareBytes])
globalThis[IS_INSTALLED] = true
