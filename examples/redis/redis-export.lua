-- SPDX-License-Identifier: MIT
-- Reads strings and their expiry for redis-export.sh. The arguments choose the reply:
--   , --page N     the page of SCAN at cursor N, as bytes: see as_bytes
--   , --omitted    a message for the other databases, and for each other master of a cluster
-- These return JSON lines for `aryavarth import`, but block Redis for about a second per MB:
--   , --cursor N   the same page
--   KEY...         these keys
-- A page's first line has the next cursor, and the number of skipped keys of other types.
local PAGE_SCANS, PAGE_BYTES = 500, 2 ^ 20
local letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'

local function base64(bytes)
	return (bytes:gsub('..?.?', function(three)
		local a, b, c = three:byte(1, 3)
		local number = a * 65536 + (b or 0) * 256 + (c or 0)
		local text = ''
		for shift = 18, 18 - 6 * #three, -6 do
			local at = math.floor(number / 2 ^ shift) % 64 + 1
			text = text .. letters:sub(at, at)
		end
		return text .. ('='):rep(3 - #three)
	end))
end

local time = redis.call('time')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local entries, bytes, others = {}, 0, 0

local function read(keys)
	for _, key in ipairs(keys) do
		local kind = redis.call('type', key).ok
		if kind == 'string' then
			local value, left = redis.call('get', key), redis.call('pttl', key)
			local expires = left < 0 and 0 or now + left
			entries[#entries + 1] = {key = key, value = value, expires = expires}
			bytes = bytes + #key + #value
		elseif kind ~= 'none' then
			others = others + 1
		end
	end
end

-- Returns the page's first line. The steps are small, because any value may be large.
local function read_page(cursor)
	for _ = 1, PAGE_SCANS do
		local step = redis.call('scan', cursor, 'count', 1)
		cursor = step[1]
		read(step[2])
		if cursor == '0' or bytes >= PAGE_BYTES then break end
	end
	return ('next %s %d'):format(cursor, others)
end

-- Returns a line with each entry's key size, expiry (0: none) and value size, and then all keys and
-- values. Zeros pad each to a multiple of 3 bytes, so that one run of base64 encodes them all.
local function as_bytes()
	local index, data = {}, {}
	for i, entry in ipairs(entries) do
		index[i] = ('%d %d %d'):format(#entry.key, entry.expires, #entry.value)
		for _, text in ipairs({entry.key, entry.value}) do
			data[#data + 1] = text
			data[#data + 1] = ('\0'):rep(-#text % 3)
		end
	end
	return table.concat(index, ' '), table.concat(data)
end

local function append_json(lines)
	for _, entry in ipairs(entries) do
		local expires = entry.expires == 0 and '' or (',"expires":%d'):format(entry.expires)
		lines[#lines + 1] = ('{"cmd":"Set","key_b64":"%s"%s,"value_b64":"%s"}'):format(
			base64(entry.key), expires, base64(entry.value))
	end
	return lines
end

local function omitted()
	local lines, databases, count = {'omitted'}, {}, -redis.call('dbsize')
	for name, keys in redis.call('info', 'keyspace'):gmatch('(db%d+):keys=(%d+)') do
		databases[#databases + 1] = name .. ' has ' .. keys
		count = count + keys
	end
	if count > 0 then
		lines[2] = ('left out %d keys of other databases (%s); export each with -n NUMBER')
			:format(count, table.concat(databases, ', '))
	end
	if not redis.call('info', 'cluster'):find('cluster_enabled:1') then return lines end
	-- This node has the flags "myself,master".
	for host, port in redis.call('cluster', 'nodes'):gmatch(' (%S+):(%d+)@%S+ master') do
		lines[#lines + 1] = ('left out a node of the cluster; export it with -h %s -p %s')
			:format(host, port)
	end
	return lines
end

local mode = #KEYS == 0 and ARGV[1]
if mode == '--page' then return {read_page(ARGV[2]), as_bytes()} end
if mode == '--omitted' then return omitted() end
if mode == '--cursor' then return append_json({read_page(ARGV[2])}) end
-- redis-cli takes a key named "," for the end of KEYS, and passes the rest in ARGV.
read({','})
read(KEYS)
read(ARGV)
return append_json({})
