-- SPDX-License-Identifier: MIT
-- Makes a line for `aryavarth import` of each string among KEYS, with its time of expiry.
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

local now = redis.call('time')
local lines = {}
for _, key in ipairs(KEYS) do
	if redis.call('type', key).ok == 'string' then
		local left = redis.call('pttl', key)
		local expires = left < 0 and '' or (',"expires":%d'):format(now[1] * 1000 + left)
		lines[#lines + 1] = ('{"cmd":"Set","key_b64":"%s"%s,"value_b64":"%s"}'):format(
			base64(key), expires, base64(redis.call('get', key)))
	end
end
return lines
