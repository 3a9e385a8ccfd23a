import Testing

@testable import Transport

struct MailTests {
    @Test(arguments: [
        (["Attic.example.org", "cdn.example.org"], "Attic.example.org"),
        (["attic", "192.0.2.1", "cdn.example.org"], "cdn.example.org"),
        (["attic", "attic", "192.0.2.1", "2001:db8::1"], "[192.0.2.1]"),
        (["attic", "2001:db8::1"], "[IPv6:2001:db8::1]"),
        (["localhost.localdomain", "my_box.lan", "attic.", "-a.lan", "", "192.0.2.1"], "[192.0.2.1]"),
        (["attic"], "[127.0.0.1]"),
    ])
    func `the greeting has a full domain, or else an address in brackets`(hosts: [String], wanted: String) {
        #expect(Mail.greeting(among: hosts) == wanted)
    }
}
