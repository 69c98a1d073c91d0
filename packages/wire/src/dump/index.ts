export type { Dump, DumpEntry, DumpOptions, DumpProblem, DumpReason } from './entries.ts'
export {
  describePacketDifference,
  type ExplainOptions,
  explain,
  type FormatOptions,
  formatDump,
  formatProblem,
} from './format.ts'
export { dumpPacket, type PacketDumpOptions } from './packet.ts'
export { dumpStream, type StreamDumpOptions } from './stream.ts'
