-- Makes wrk send the requests of a file in turn; each line has a path and a reader's address. The requests are
-- prepared, and the responses are not read here, since wrk shares the cores with the server.
local requests, last = {}, 0

function init(arguments)
    local file, agent, connection = arguments[1], arguments[2], arguments[3]
    for line in io.lines(file) do
        local path, address = line:match("(%S+) (%S+)")
        local fields = {["X-Forwarded-For"] = address, ["User-Agent"] = agent, ["Connection"] = connection}
        requests[#requests + 1] = wrk.format("GET", path, fields)
    end
    print("ready")
    io.flush()
end

function request()
    last = last % #requests + 1
    return requests[last]
end

function done(summary, latency)
    local failures = 0
    for _, count in pairs(summary.errors) do failures = failures + count end
    print(string.format("%d %d %d %d", summary.requests, failures, summary.duration, latency:percentile(99)))
end
