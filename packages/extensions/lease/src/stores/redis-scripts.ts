/** The Lua scripts of the Redis store. Each touches one key, so that it also runs in a cluster and behind a proxy. */

/** The placeholder holder that is reported while a freshly started Redis may have lost the real one. */
export const FORGOTTEN = 'a holder from before the start of Redis'

/**
 * The prelude of the lease scripts. `KEYS[1]` is the lease, and `ARGV` is its channel followed by the operation's
 * arguments. Operations return the lease in the format that `recordOf` parses. A change is written before it is
 * published, so watchers never see one that Redis rejected, and is rolled back if publishing is denied. Versions are
 * strictly increasing, and equal the time in milliseconds unless the clock was set back, so they are not reused after
 * Redis loses data.
 */
const PRELUDE = `
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local entry = redis.call('HMGET', KEYS[1], 'holder', 'fence', 'version', 'duration')
local holder, fence, version, duration = entry[1] or '', tonumber(entry[2]), tonumber(entry[3]), tonumber(entry[4])
if not (fence and version and duration) then
  if redis.call('EXISTS', KEYS[1]) == 1 then return redis.error_reply('WRONGTYPE The hash is not a lease') end
  fence, version, duration = 0, 0, 0
end
local function record()
  return string.format('%.0f %.0f %.0f %.0f ', fence, version, duration, now - version) .. holder
end
local function store()
  version = math.max(version + 1, now)
  redis.call('HSET', KEYS[1], 'holder', holder, 'fence', string.format('%.0f', fence),
    'version', string.format('%.0f', version), 'duration', string.format('%.0f', duration))
  local published = redis.pcall('PUBLISH', ARGV[1], record())
  if type(published) ~= 'table' then return record() end
  redis.call('HSET', KEYS[1], 'holder', entry[1] or '', 'fence', entry[2] or '0', 'version', entry[3] or '0', 'duration', entry[4] or '0')
  if not entry[2] then redis.pcall('DEL', KEYS[1]) end
  return published
end
`

/**
 * Refuses a server that cannot keep a lease exclusive. It runs with every grant, because the settings can change at any
 * time, and it uses `INFO`, because managed servers deny `CONFIG`. Lease keys have no TTL, so `volatile-` policies are
 * safe.
 */
const REQUIRE_EXCLUSION = `
local function setting(section, name)
  local info = redis.pcall('INFO', section)
  return type(info) == 'string' and string.match(info, '\\n' .. name .. ':(%S+)') or ''
end
if type(redis.pcall('INFO', 'cluster')) ~= 'string' then return redis.error_reply('UNCHECKED INFO is denied') end
local policy = setting('memory', 'maxmemory_policy')
if string.find(policy, '^allkeys') then return redis.error_reply('EVICTING maxmemory-policy is ' .. policy) end
if setting('replication', 'role') == 'slave' then return redis.error_reply('READONLY The server is a replica') end
`

export const READ = `${PRELUDE}
return record()`

/**
 * Acquires a lease. `ARGV[4]` is the version whose holder has not renewed for the whole duration. A freshly started
 * Redis may have lost leases that are still in use, so it grants none until its uptime (in whole seconds) exceeds the
 * duration. The fence increases even if Redis has lost the previous one. `ARGV[5]` is the greatest fence of any removed
 * name, which a new key must exceed even if the clock was set back. If that argument is needed but empty, the script
 * returns an empty string.
 */
export const ACQUIRE = `${PRELUDE}${REQUIRE_EXCLUSION}
if holder == '' or string.format('%.0f', version) == ARGV[4] then
  local uptime = tonumber(setting('server', 'uptime_in_seconds'))
  local left = uptime and ARGV[3] - (uptime - 1) * 1000 or 0
  if left > 0 then return string.format('%.0f %.0f %.0f %.0f ', fence, now, left, left + 1) .. '${FORGOTTEN}' end
  if version == 0 and ARGV[5] == '' then return '' end
  holder, fence = ARGV[2], math.max(fence + 1, now, (tonumber(ARGV[5]) or 0) + 1)
elseif holder ~= ARGV[2] then
  return record()
end
duration = tonumber(ARGV[3])
return store()`

/**
 * Renews a lease. A fence greater than the stored one means that Redis has lost later writes, so the caller's state is
 * restored.
 */
export const RENEW = `${PRELUDE}${REQUIRE_EXCLUSION}
local given = tonumber(ARGV[4])
if given < fence or given == fence and holder ~= ARGV[2] then return record() end
holder, fence, duration = ARGV[2], given, tonumber(ARGV[3])
return store()`

export const RELEASE = `${PRELUDE}
if holder ~= ARGV[2] then return record() end
holder = ''
return store()`

/** Creates the fields without which a hash is not accepted as a lease. */
const CREATE = `if version == 0 then redis.call('HSET', KEYS[1], 'fence', '0', 'version', '0', 'duration', '0') end`

/** Returns the durable record of a lease, or an empty string. */
export const READ_RECORD = `${PRELUDE}
return redis.call('HMGET', KEYS[1], 'record')[1] or ''`

/**
 * Compare-and-swap of the record. `ARGV[2]` is the expected record or an empty string, and `ARGV[3]` is the new record.
 */
export const SWAP_RECORD = `${PRELUDE}
local stored = redis.call('HMGET', KEYS[1], 'record')[1] or ''
if stored ~= ARGV[2] then return stored end
${CREATE}
redis.call('HSET', KEYS[1], 'record', ARGV[3])
return ARGV[3]`

/** Lua condition for a key that holds only a lease, with no job record and no fields added by the application. */
const IS_REMOVABLE = `redis.call('HLEN', KEYS[1]) == 4 and not redis.call('HMGET', KEYS[1], 'record')[1]`

/** Like {@link READ}, but returns an empty string for a key that is missing or must not be removed. */
export const READ_REMOVABLE = `${PRELUDE}
if ${IS_REMOVABLE} then return record() end
return ''`

/**
 * Raises the high-water mark of removed fencing tokens to `ARGV[2]`. The `record` field protects the mark's key from
 * removal.
 */
export const RAISE_FENCE = `${PRELUDE}
${CREATE}
redis.call('HSET', KEYS[1], 'record', 'removed fences', 'version', '1', 'fence', string.format('%.0f', math.max(fence, tonumber(ARGV[2]))))
return ''`

/**
 * Deletes a lease that still has the version `ARGV[2]`. A key TTL would be unsafe, because an acquisition
 * does not clear it.
 */
export const REMOVE = `${PRELUDE}
if string.format('%.0f', version) == ARGV[2] and ${IS_REMOVABLE} then redis.call('DEL', KEYS[1]) end
return ''`

/**
 * One step of a scan on the server that has `KEYS[1]`. `ARGV[2]`: the name of that lease. `ARGV[3]`: the cursor.
 * `ARGV[4]`: the number of keys to look at. Returns the next cursor and the names, as JSON. Where `SCAN` is not
 * allowed, it finds nothing.
 */
export const SCAN = `
local prefix = string.sub(KEYS[1], 1, #KEYS[1] - #ARGV[2])
local page = redis.pcall('SCAN', ARGV[3], 'MATCH', string.gsub(prefix, '%p', '\\\\%0') .. '*', 'COUNT', ARGV[4])
local found = { page[1] or '0' }
for _, key in ipairs(page[2] or {}) do found[#found + 1] = string.sub(key, #prefix + 1) end
return cjson.encode(found)`
