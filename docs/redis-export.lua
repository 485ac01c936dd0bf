-- SPDX-License-Identifier: MIT
-- Returns a JSON line for `aryavarth import` for each string, with its expiry.
-- With the arguments `, --cursor N` it exports one page of SCAN. The first line then has the next
-- cursor and the number of skipped keys of other types. Otherwise it exports the given keys.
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

local keys, cursor = {}, nil
if #KEYS == 0 and ARGV[1] == '--cursor' then
	local page = redis.call('scan', ARGV[2], 'count', 1000)
	cursor, keys = page[1], page[2]
else
	-- redis-cli takes a key named "," for the end of KEYS, and passes the rest in ARGV.
	keys = {','}
	for _, key in ipairs(KEYS) do keys[#keys + 1] = key end
	for _, key in ipairs(ARGV) do keys[#keys + 1] = key end
end

local time = redis.call('time')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local lines, others = {}, 0
for _, key in ipairs(keys) do
	local kind = redis.call('type', key).ok
	if kind == 'string' then
		local left = redis.call('pttl', key)
		local expires = left < 0 and '' or (',"expires":%d'):format(now + left)
		lines[#lines + 1] = ('{"cmd":"Set","key_b64":"%s"%s,"value_b64":"%s"}'):format(
			base64(key), expires, base64(redis.call('get', key)))
	elseif kind ~= 'none' then
		others = others + 1
	end
end
if cursor then table.insert(lines, 1, ('next %s %d'):format(cursor, others)) end
return lines
