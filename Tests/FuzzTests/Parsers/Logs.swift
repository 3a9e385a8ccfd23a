import Estimation
import Primitives

extension Subject {
    /// Readers choose much of what a web server logs.
    static let logs = [
        Subject(
            name: "access-log", shortRun: 1000,
            seeds: {
                [
                    #"a.example:443 192.0.2.1 - - [17/May/2015:10:05:03 +0200] "GET /a/b.zip?c HTTP/1.1" 200 900000000 "-" "curl \"8\"""#,
                    "::1 - anna [2015-05-17T10:05:03-03:30] \"GET /b.mp3 HTTP/2.0\" 206 2\r\n",
                    #"{"ts":1431857103.5,"request":{"remote_ip":"::1","method":"GET","host":"a.example","uri":"/b.iso"},"size":900000000,"status":200}"#,
                ].map { Array($0.utf8) }
            },
            words: [
                "\n", "\r", "\"", "\\", "[", "/", "<script>", "$(", "\u{301}", "999999999999", "9223372036854775807",
                "2099",
            ],
            check: { bytes in
                let estimates = [max(1, bytes.count), 7].map { size in
                    var (traffic, reader) = (SiteTraffic { _ in .person }, LogReader(called: "log"))
                    for start in stride(from: 0, to: bytes.count, by: size) {
                        bytes[start...].prefix(size).withUnsafeBytes { reader.read($0, into: &traffic) }
                    }
                    reader.finish(into: &traffic)
                    return Estimate(traffic, allowance: .gigabytes(1), server: "nginx")
                }
                let pages = estimates.map { $0?.html }
                try claim(pages[0] == pages[1], "the result depends on the blocks in which the log is read")
                guard let estimate = estimates[0] else { return false }
                try claim(pages[0]?.utf8.firstRange(of: "<script".utf8) == nil, "a log's text becomes markup")
                try claim(
                    estimate.commands.joined().allSatisfy { $0.isLetter || $0.isNumber || " -_./:".contains($0) },
                    "a log's text becomes a command")
                return true
            })
    ]
}
