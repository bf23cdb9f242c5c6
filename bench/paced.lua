-- Posts each line of a file in turn, with a random pause before each; prints the rate and the median in milliseconds.
-- Arguments after `--`: path, file of bodies, mean pause in milliseconds.

local prepared, sent, pause_ms = {}, 0, 0

function init(args)
   wrk.headers["Content-Type"] = "application/json"
   for body in io.lines(args[2]) do
      prepared[#prepared + 1] = wrk.format("POST", args[1], nil, body)
   end
   pause_ms = tonumber(args[3])
end

function delay()
   return math.floor(math.random() * 2 * pause_ms)
end

function request()
   sent = sent + 1
   return prepared[sent % #prepared + 1]
end

function done(summary, latency)
   local ok = summary.requests - summary.errors.status
   io.write(string.format("RESULT %.1f %.3f\n", ok / summary.duration * 1e6, latency:percentile(50) / 1e3))
end
