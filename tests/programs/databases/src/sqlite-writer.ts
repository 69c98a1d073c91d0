/** A process that saves one key 200 times in an SQLite file, with the driver's default settings. */
import { type SqliteDatabase, sqliteStorage } from '@hearsay/sharding'

const [driver, file, key] = process.argv.slice(2) as [string, string, string]
const exported = await import(driver)
const Database: new (file: string) => SqliteDatabase = exported.DatabaseSync ?? exported.default
const { load, save } = sqliteStorage(new Database(file), { table: 'accounts', initial: () => ({ balance: 0 }) })
for (let count = 0; count < 200; count++) {
  const state = await load(key)
  await save(key, { ...state, balance: state.balance + 1 })
}
