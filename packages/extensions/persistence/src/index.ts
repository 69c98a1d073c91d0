export type { DataDirInit } from './data-dir.ts'
export { DataDir, type DataDirOptions } from './data-dir.ts'
export type { Disk, OpenFile, PersistenceSystem, Processes, ProcessIdentity } from './host.ts'
