// Goal: the API check lets hearsay's own objects grow, and reports every input that is no longer accepted.
// Method: a small library is compared with edited versions of itself.
import ts from 'typescript'
import { expect, it } from 'vitest'
import { rejectedInputs } from '../accepted-inputs.mjs'
import { typeGraph } from '../type-graph.mjs'

const RELEASED = `
  export declare class Store { #state; get(key: string): Entry; on(listener: (change: Change) => void): void }
  export declare class View { id: string; serves(): boolean }
  export declare class Report { text(): string }
  interface Entry { version: number }
  interface Change { key: string }
  interface Node { name: string; send(message: Message): void }
  interface Transport { listen(host: Host): Promise<Socket> }
  interface Host { receive(packet: { size: number }): void }
  interface Socket { port: number }
  interface Options { mode?: 'lan' | 'wan'; transport?: Transport }
  type Message = { kind: 'ping'; id: number } | { kind: 'ack'; id: number; from: string }
  export declare function create(options?: Options): Promise<Node>
  export declare function save(store: Store): void
  export declare function watch(store: Pick<Store, 'get'>): void
  export declare function moved(views: View[]): void`

/** Stands in for the standard library, which takes a second to parse. */
const LIBRARY = `
  interface Array<T> { [at: number]: T }
  interface Promise<T> { then(use: (value: T) => void): void }
  type Pick<T, K extends keyof T> = { [P in K]: T[P] }`

function graphOf(source) {
  const files = { '/index.ts': source, '/node_modules/lib.d.ts': LIBRARY }
  const options = { strict: true, noLib: true, types: [] }
  const host = ts.createCompilerHost(options)
  host.readFile = (path) => files[path]
  const program = ts.createProgram(Object.keys(files), options, host)
  expect(program.getSyntacticDiagnostics()).toHaveLength(0)
  const checker = program.getTypeChecker()
  const exports = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile('/index.ts')))
  const values = exports.map((symbol) => [symbol.name, symbol])
  return JSON.parse(JSON.stringify(typeGraph(checker, values)))
}

function problemsAfter(edits) {
  let source = RELEASED
  for (const [from, to] of Object.entries(edits)) {
    expect(source).toContain(from)
    source = source.replace(from, to)
  }
  return rejectedInputs(graphOf(RELEASED), graphOf(source))
}

it.each([
  ['a method of a class with private state', { '#state;': '#state; flush(): void;' }],
  ['a method and private state of a class that no parameter takes', { 'Report {': 'Report { #lines; print(): void;' }],
  ['a member of a result', { 'Node {': 'Node { leave(): void;' }],
  ["a member of a listener's argument", { 'Change {': 'Change { at: number;' }],
  ['a member of an object that an implementation receives', { 'Host {': 'Host { fail(): void;' }],
  [
    'a method that the parameter omits',
    { 'View {': 'View { age(): number;', 'View[]': "Pick<View, 'id' | 'serves'>[]" },
  ],
  ['an optional option', { 'Options {': 'Options { label?: string;' }],
  ['an optional method of an implemented interface', { 'Transport {': 'Transport { close?(): void;' }],
  ['a variant of an argument', { 'Message =': "Message = { kind: 'nack'; id: number; why: string } |" }],
  ['an overload', { 'Node {': 'Node { send(text: string, to: string): void;' }],
])('allows adding %s', (_, edits) => {
  expect(problemsAfter(edits)).toEqual([])
})

it.each([
  ['watch(argument 1): now requires on', { "'get'": "'get' | 'on'" }],
  [
    'watch(argument 1): accepts only a real Store, and no longer a copy or a test double',
    { "Pick<Store, 'get'>": 'Store' },
  ],
  ['watch(argument 1).get(): now requires size', { 'Entry {': 'Entry { size: number;' }],
  ['moved(argument 1)<0>: now requires age', { 'View {': 'View { age(): number;' }],
  ['moved(argument 1)<0>: now requires mark', { 'View {': 'View {\n/** @internal */\nmark: number;' }],
  ['moved(argument 1)<0>: requires id, which a spread copy no longer has', { 'id: string': 'get id(): string' }],
  ['create: requires 1 arguments instead of 0', { 'options?: Options': 'options: Options | undefined' }],
  ['create(argument 1): now requires label', { 'Options {': 'Options { label: string;' }],
  ['create(argument 1): no longer accepts mode', { 'mode?': '\n/** @internal */\nmode?' }],
  ['create(argument 1).mode: no longer accepts "wan"', { " | 'wan'": '' }],
  ['create(argument 1).transport: now requires close', { 'Transport {': 'Transport { close(): void;' }],
  ['create(argument 1).transport.listen()<0>: now requires ip', { 'Socket {': 'Socket { ip: string;' }],
  [
    'create(argument 1).transport.listen(argument 1).receive(argument 1): now requires at',
    { '{ size': '{ at: 1; size' },
  ],
  ['create()<0>.send(argument 1): now requires from', { "'ping';": "'ping'; from: string;" }],
])('reports %s', (problem, edits) => {
  expect(problemsAfter(edits)).toEqual([problem])
})
