-- One request over and over, or those of a file in turn, each thread to its own node; the result as one line of JSON.
-- Arguments after `--`: method, path, body, the file, the start of this run's idempotency keys, URL per thread.
-- In the file, each request ends with NUL and has `<key>` once.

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
   for before, after in io.open(args[4], "rb"):read("*a"):gmatch("(%Z-)<key>(%Z*)%z") do
      listed[#listed + 1] = { before, after }
   end
end

function request()
   if #listed == 0 then
      return prepared
   end
   sent = sent + 1
   local parts = listed[sent % #listed + 1]
   return string.format("%s%s%016d%s", parts[1], key_start, sent, parts[2])
end

function done(summary, latency, requests)
   local errors = summary.errors
   local failed = errors.status + errors.connect + errors.read + errors.write + errors.timeout
   io.write(string.format(
      'RESULT {"ok": %d, "errors": %d, "seconds": %.6f, "latency_ms": {"50": %.3f, "99": %.3f, "max": %.3f}}\n',
      summary.requests - errors.status, failed, summary.duration / 1e6,
      latency:percentile(50) / 1e3, latency:percentile(99) / 1e3, latency.max / 1e3))
end
