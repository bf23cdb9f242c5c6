-- One request over and over, or those of a file in turn, each thread to its own node; the result as one line of JSON.
-- Arguments after `--`: method, path, body, the file, the start of this run's idempotency keys, URL per thread.
-- In the file, each request ends with NUL and may have one `<key>` or `<emoji>`.

local threads = 0

function setup(thread)
   threads = threads + 1
   thread:set("number", threads)
end

function init(args)
   local host, port = args[5 + number]:match("^http://([^:/]+):(%d+)")
   for _, address in ipairs(wrk.lookup(host, port)) do
      if wrk.connect(address) then
         wrk.thread.addr = address
         break
      end
   end
   wrk.headers["Host"] = host .. ":" .. port
   local body = args[3] ~= "" and args[3] or nil
   if body then
      wrk.headers["Content-Type"] = "application/json"
   end
   prepared = wrk.format(args[1], args[2], nil, body)
   listed, sent, key_start = {}, 0, string.format("%s%04d", args[5], number)
   for whole in io.open(args[4], "rb"):read("*a"):gmatch("(%Z+)%z") do
      local before, after = whole:match("^(.-)<key>(.*)")
      listed[#listed + 1] = before and { before, after } or { whole }
   end
end

-- One of the 80 emoticons from U+1F600 on, encoded for a path.
local function emoji_of_lap()
   local lap = math.floor(sent / #listed)
   assert(lap < 80, "no new emoji is left: use a shorter run")
   return string.format("%%F0%%9F%%%X%%%X", 0x98 + math.floor(lap / 64), 0x80 + lap % 64)
end

function request()
   if #listed == 0 then
      return prepared
   end
   sent = sent + 1
   local parts = listed[sent % #listed + 1]
   if parts[2] then
      return string.format("%s%s%016d%s", parts[1], key_start, sent, parts[2])
   end
   return (parts[1]:gsub("<emoji>", emoji_of_lap, 1))
end

function done(summary, latency, requests)
   local errors = summary.errors
   local failed = errors.status + errors.connect + errors.read + errors.write + errors.timeout
   io.write(string.format(
      'RESULT {"ok": %d, "errors": %d, "seconds": %.6f, "latency_ms": {"50": %.3f, "99": %.3f, "max": %.3f}}\n',
      summary.requests - errors.status, failed, summary.duration / 1e6,
      latency:percentile(50) / 1e3, latency:percentile(99) / 1e3, latency.max / 1e3))
end
