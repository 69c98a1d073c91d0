/**
 * Remembers the contents of each object in a state, so that a method that fails can be undone in place. Strings are
 * shared, and an update copies only the objects that have changed, which is much cheaper than a snapshot.
 */
import { isDate, isMap, isSet, isUint8Array } from 'node:util/types'

type Kind = 'list' | 'record' | 'map' | 'set' | 'date' | 'bytes'

interface Contents {
  readonly object: object
  kind: Kind
  parts: unknown[]
  /** The properties that were accessors, hidden or locked when the object entered the log. */
  readonly unusualNames: readonly PropertyKey[]
  readonly wasExtensible: boolean
}

const ORDINARY = { writable: true, enumerable: true, configurable: true }
const NO_NAMES: readonly PropertyKey[] = []

/** The weight below which removed objects are not worth a new log. */
const MIN_WEIGHT = 256

export class UndoLog {
  readonly state: object
  readonly #seen = new Set<object>()
  readonly #contents: Contents[] = []
  /** Roughly the number of words that the log keeps alive, now and when it was created. */
  #weight = 0
  readonly #firstWeight: number
  /** False if the state has an instance of a class, whose changes cannot be seen or undone. */
  isComplete = true
  /** Whether the log has seen a function or a symbol. */
  #hasCode = false

  constructor(state: object) {
    this.state = state
    this.#add(state)
    this.#record(0)
    this.#firstWeight = this.#weight
  }

  /** Whether the log has seen only values that a snapshot can contain. */
  get isPlain(): boolean {
    return this.isComplete && !this.#hasCode
  }

  /** Whether the log should be replaced, since most of its objects may have left the state. */
  get isWasteful(): boolean {
    return this.#weight > 2 * this.#firstWeight + MIN_WEIGHT
  }

  /**
   * Makes the current state the one to which {@link undo} returns. If `check` then throws, the log keeps the previous
   * state, and is good only for undoing.
   */
  update(check?: () => void): void {
    const { isComplete } = this
    const { length } = this.#contents
    const previous: [number, Contents][] = []
    try {
      for (let at = 0; at < length; at++) {
        const contents = this.#contents[at]!
        if (isUnchanged(contents)) continue
        if (check) previous.push([at, { ...contents }])
        this.#read(contents)
      }
      this.#record(length)
      check?.()
    } catch (error) {
      for (const [at, contents] of previous) this.#contents[at] = contents
      this.#contents.length = length
      this.isComplete = isComplete
      this.#weight = Number.POSITIVE_INFINITY
      throw error
    }
  }

  /**
   * Returns the restored state. It is a new object if a change cannot be reversed in place, as after `Object.freeze`.
   */
  undo(): object {
    return this.#contents.filter((contents) => !restore(contents)).length === 0 ? this.state : this.#rebuild()
  }

  #rebuild(): object {
    const copies = new Map<unknown, object>(this.#contents.map((contents) => [contents.object, emptyLike(contents)]))
    for (const contents of this.#contents) {
      const { object, unusualNames, wasExtensible } = contents
      const copy = copies.get(object)!
      const parts = contents.parts.map((part) => copies.get(part) ?? part)
      putBack({ ...contents, object: copy, parts })
      for (const name of unusualNames) {
        const descriptor = Object.getOwnPropertyDescriptor(object, name)
        if (descriptor && 'value' in descriptor && Object.hasOwn(copy, name)) descriptor.value = Reflect.get(copy, name)
        if (descriptor) Reflect.defineProperty(copy, name, descriptor)
      }
      if (!wasExtensible) Object.preventExtensions(copy)
    }
    return copies.get(this.state)!
  }

  /** Reads the objects from `start` on, including those that this adds. */
  #record(start: number): void {
    for (let at = start; at < this.#contents.length; at++) this.#read(this.#contents[at]!)
  }

  #read(contents: Contents): void {
    const { object, parts: old } = contents
    if (Array.isArray(object)) contents.kind = isDense(object) ? 'list' : 'record'
    const parts = partsOf(contents)
    contents.parts = parts
    if (old.length === 0 && isUint8Array(object)) this.#weight += object.length / 8
    if (contents.kind === 'bytes') return
    // The first part of a record is its prototype.
    for (let at = contents.kind === 'record' ? 1 : 0; at < parts.length; at++) {
      const part = parts[at]
      if (part === old[at]) continue
      this.#weight += typeof part === 'string' ? 1 + part.length / 8 : 1
      if (typeof part === 'object' && part !== null) this.#add(part)
      else if (typeof part === 'function' || typeof part === 'symbol') this.#hasCode = true
    }
  }

  #add(object: object): void {
    if (this.#seen.size === this.#seen.add(object).size) return
    const kind = kindOf(object)
    if (kind) {
      const wasExtensible = Object.isExtensible(object)
      const unusualNames = kind === 'record' || !wasExtensible ? unusualNamesOf(object) : NO_NAMES
      this.#contents.push({ object, kind, parts: [], unusualNames, wasExtensible })
    } else this.isComplete = false
  }
}

function unusualNamesOf(object: object): readonly PropertyKey[] {
  const names = Reflect.ownKeys(object).filter((name) => {
    const { writable, enumerable, configurable } = Object.getOwnPropertyDescriptor(object, name)!
    return !(writable && ((enumerable && configurable) || (name === 'length' && Array.isArray(object))))
  })
  return names.length > 0 ? names : NO_NAMES
}

/** Undoes the changes of one object in place, and returns whether that has succeeded. */
function restore(contents: Contents): boolean {
  const { object, kind, unusualNames, wasExtensible } = contents
  try {
    if (kind === 'list' || kind === 'record') {
      const known = new Set(unusualNames)
      if (wasExtensible !== Object.isExtensible(object) || unusualNamesOf(object).some((name) => !known.has(name)))
        return false
    }
    if (isUnchanged(contents)) return true
    putBack(contents)
    return isUnchanged(contents)
  } catch {
    // A getter has thrown, or a buffer has been transferred.
    return false
  }
}

function emptyLike({ object, kind, parts }: Contents): object {
  if (kind === 'map') return new Map()
  if (kind === 'set') return new Set()
  if (kind === 'date') return new Date(0)
  if (kind !== 'bytes') return Array.isArray(object) ? [] : {}
  const { length } = parts[0] as Uint8Array
  return Buffer.isBuffer(object) ? Buffer.alloc(length) : new Uint8Array(length)
}

function kindOf(object: object): Kind | undefined {
  if (Array.isArray(object)) return 'list'
  const prototype: object | null = Object.getPrototypeOf(object)
  if (prototype === Object.prototype || prototype === null) return 'record'
  if (isDate(object)) return 'date'
  if (isUint8Array(object)) return 'bytes'
  // Classes are recognized by name, because the state may come from another realm.
  const type: unknown = Object.getOwnPropertyDescriptor(prototype, 'constructor')?.value?.name
  if (type === 'Map' && isMap(object)) return 'map'
  if (type === 'Set' && isSet(object)) return 'set'
  return type === 'Object' || type === undefined ? 'record' : undefined
}

/** A sparse array is read by its keys, since its length says nothing about its size. */
function isDense(list: readonly unknown[]): boolean {
  if (!list.includes(undefined)) return true
  for (let at = 0; at < list.length; at++) if (!(at in list)) return false
  return true
}

function partsOf({ object, kind }: Contents): unknown[] {
  if (kind === 'list') return (object as unknown[]).slice()
  if (kind === 'set') return Array.from(object as Set<unknown>)
  if (kind === 'date') return [(object as Date).getTime()]
  if (kind === 'bytes') return [new Uint8Array(object as Uint8Array)]
  const parts: unknown[] = kind === 'map' ? [] : [Object.getPrototypeOf(object)]
  if (kind === 'map') for (const [key, value] of object as Map<unknown, unknown>) parts.push(key, value)
  else for (const name of Object.keys(object)) parts.push(name, (object as Record<string, unknown>)[name])
  if (Array.isArray(object)) parts.push('length', object.length)
  return parts
}

function isUnchanged(contents: Contents): boolean {
  const { object, kind, parts } = contents
  if (kind === 'bytes') return Buffer.compare(object as Uint8Array, parts[0] as Uint8Array) === 0
  if (kind === 'record' && !Array.isArray(object)) {
    let at = 1
    for (const name in object)
      if (parts[at++] !== name || !Object.is(parts[at++], (object as Record<string, unknown>)[name])) return false
    return at === parts.length && parts[0] === Object.getPrototypeOf(object)
  }
  const current = kind === 'list' ? (object as unknown[]) : partsOf(contents)
  if (current.length !== parts.length) return false
  for (let at = 0; at < parts.length; at++) if (!Object.is(current[at], parts[at])) return false
  return true
}

function putBack({ object, kind, parts }: Contents): void {
  if (isDate(object)) object.setTime(parts[0] as number)
  else if (isUint8Array(object)) object.set((parts[0] as Uint8Array).subarray(0, object.length))
  else if (isSet(object)) {
    object.clear()
    for (const item of parts) object.add(item)
  } else if (isMap(object)) {
    object.clear()
    for (let at = 0; at < parts.length; at += 2) object.set(parts[at], parts[at + 1])
  } else if (kind === 'list') {
    Reflect.set(object, 'length', parts.length)
    for (const [at, item] of parts.entries()) Reflect.set(object, at, item)
  } else putBackProperties(object, parts)
}

/** Defines every property again, which also restores their order. */
function putBackProperties(object: object, parts: readonly unknown[]): void {
  const found = new Map(Object.entries(Object.getOwnPropertyDescriptors(object)))
  for (const name of Object.keys(object)) Reflect.deleteProperty(object, name)
  Reflect.setPrototypeOf(object, parts[0] as object | null)
  for (let at = 1; at < parts.length; at += 2) {
    const [name, value] = [parts[at] as string, parts[at + 1]]
    const descriptor = found.get(name) ?? ORDINARY
    Reflect.defineProperty(object, name, 'get' in descriptor ? descriptor : { ...descriptor, value })
  }
}
