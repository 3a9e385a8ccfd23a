import Membership
import Primitives
import Testing

@testable import Transport

@Suite struct InviteTests {
    let invite = Invite(
        inviter: identity(1).nodeID, network: identity(1).nodeID, url: "http://198.51.100.7:8080", expires: present)

    @Test func `an invite is one token that reads back`() throws {
        let elsewhere = Invite(
            inviter: identity(2).nodeID, network: identity(1).nodeID, url: "http://[2001:db8::1]:80", expires: present)
        for invite in [invite, elsewhere] {
            let text = invite.description
            #expect(text.hasPrefix("potluck1"))
            #expect(text.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber) })
            #expect(try Invite(text) == invite)
            #expect(try Invite(" \n\(text.prefix(40))\r\n\(text.dropFirst(40).uppercased())\n") == invite)
            #expect(try Invite(text).id == invite.id)
        }
        #expect(invite.id != elsewhere.id)
    }

    @Test func `an invite for supporters is not stored under its key, and holds for one account`() throws {
        let url = "http://198.51.100.7:8080"
        let supporter = Invite(
            inviter: invite.inviter, network: invite.network, url: url + "/show", expires: present, purpose: .supporter)
        let key = try #require(JoinRequest(by: identity(3), invite: supporter).proof).invite
        #expect(try Invite(supporter.description) == supporter)
        #expect((supporter.account, invite.account) == ("show", ""))
        #expect(
            [key, Invite.id(of: key, supporting: ""), Invite.id(of: key, supporting: "show")].map { $0 == supporter.id }
                == [false, false, true])
    }

    @Test func `every byte of an invite counts`() {
        let text = invite.description
        for altered in tampered(Array(text.utf8)) {
            let changed = String(decoding: altered, as: UTF8.self)
            guard changed.lowercased() != text else { continue }
            #expect(throws: InviteError.self) { try Invite(changed) }
        }
    }

    @Test func `a mail may have wrapped and quoted an invite`() throws {
        let elsewhere = Invite(
            inviter: identity(2).nodeID, network: identity(1).nodeID, url: "http://[2001:db8::1]:80", expires: present)
        for invite in [invite, elsewhere] {
            let text = invite.description
            let lines = stride(from: 0, to: text.utf8.count, by: 61).map { String(text.dropFirst($0).prefix(61)) }
            let wrapped = ["=\r\n", "=20\n", " \r\n", "\n> ", "=\r\n>> | ", "\u{200B}", "\u{A0}\n"].map {
                lines.joined(separator: $0)
            }
            let surrounded = [
                "> \(wrapped[3])", ">> | \(wrapped[4])", " \(text). ", "<\(text)>", "“\(text)”", "\u{FEFF}\(text)\0",
                "Join my Potluck with \(text)\nSee you soon, Kim",
                "> Hello,\r\n> \r\n> \(wrapped[3])\r\n> \r\n> Yours, Kim\r\n",
                "That one was cut off: \(text.dropLast(9))\nThis is whole: \(text)",
            ]
            let mails: [String] = wrapped + surrounded
            for mail in mails { #expect(try Invite(mail) == invite, "\(mail)") }
        }
    }

    @Test func `what is cut off or longer is no invite`() {
        let text = invite.description
        for count in 9..<text.utf8.count {
            #expect(throws: InviteError.damaged) { try Invite("> \(text.prefix(count))\r\n") }
        }
        #expect(throws: InviteError.damaged) { try Invite(text + "a") }
    }

    @Test(arguments: [
        ("", InviteError.notAnInvite), ("hello", .notAnInvite), ("potluck", .notAnInvite),
        ("potluck2abcdef", .newerFormat), ("potluck1", .damaged), ("potluck1aaaa", .damaged),
        ("potluck1!!!", .damaged), ("potluck1" + String(repeating: "a", count: 5_000), .damaged),
    ])
    func `what is not an invite says so`(text: String, error: InviteError) {
        #expect(throws: error) { try Invite(text) }
    }
}

@Suite struct JoinAdmissionTests {
    let club = Club()
    let inviter = identity(2)
    let newcomer = identity(3)

    private var invite: Invite {
        Invite(
            inviter: inviter.nodeID, network: club.founder.nodeID, url: "http://127.0.0.1:1",
            expires: present + .seconds(60))
    }
    private var table: [MemberNews] {
        [
            .status(club.status(inviter)), .card(club.card(inviter, by: club.founder)),
            .card(club.card(club.founder, by: nil)),
        ]
    }

    private func answer(_ request: JoinRequest, table: [MemberNews]? = nil, certificates: [MembershipCertificate] = [])
        throws
        -> JoinAnswer
    {
        try JoinAdmission.answer(
            request, by: inviter, network: club.founder.nodeID, networkKey: club.networkKey, table: table ?? self.table,
            certificates: certificates, seenAs: IPAddress("203.0.113.9"), at: present
        ).value
    }

    @Test func `a newcomer with an invite gets all it needs`() throws {
        let invite = invite
        let body = JoinRequest(by: newcomer, invite: invite).wireBytes
        let request = try JoinAdmission.check(body, signedBy: newcomer.nodeID, own: inviter.nodeID, isOpen: false)
        #expect(request.proof?.invite == invite.id)
        let answer = try JoinAnswer(wireBytes: answer(request).wireBytes)
        let joined = try AcceptedJoin(answer, for: newcomer, inviter: inviter.nodeID, network: club.founder.nodeID)
        #expect(joined.networkKey == club.networkKey)
        #expect(joined.founder == club.founder.nodeID)
        #expect(joined.issuer == inviter.nodeID)
        #expect(joined.table.map(\.value) == table)
        #expect(joined.seenAs == IPAddress("203.0.113.9"))
        let statementVerifier = club.statementVerifier(knowing: [club.card(inviter, by: club.founder)])
        statementVerifier.learn([joined.certificate])
        #expect(statementVerifier.isAdmitted(newcomer.nodeID))
    }

    @Test func `issuers who are gone are proven by their certificates`() throws {
        let gone = identity(7)
        let request = JoinRequest(by: newcomer, invite: nil)
        let byGone = club.card(inviter, by: gone)
        let answer = try answer(
            request, table: [.card(byGone)],
            certificates: [club.certificate(for: gone, by: club.founder), club.certificate(for: inviter, by: gone)])
        #expect(answer.certificates.map(\.subject) == [gone.nodeID])
        let joined = try AcceptedJoin(answer, for: newcomer, inviter: nil, network: nil)
        #expect(joined.table.map(\.value) == [.card(byGone)])
        #expect(joined.certificates.map(\.value.subject) == [gone.nodeID])
    }

    @Test func `a request is refused for what is wrong with it`() throws {
        let own = inviter.nodeID
        func refusal(_ body: [UInt8], by signer: Identity, isOpen: Bool = false) -> JoinRefusal? {
            do throws(JoinRefusal) {
                _ = try JoinAdmission.check(body, signedBy: signer.nodeID, own: own, isOpen: isOpen)
                return nil
            } catch {
                return error
            }
        }
        let plain = JoinRequest(by: newcomer, invite: nil).wireBytes
        #expect(refusal(plain, by: newcomer) == .inviteNeeded)
        #expect(refusal(plain, by: newcomer, isOpen: true) == nil)
        #expect(refusal(plain, by: identity(8), isOpen: true) == .anotherSigner)
        #expect(refusal(JoinRequest(by: inviter, invite: nil).wireBytes, by: inviter, isOpen: true) == .itself)
        #expect(refusal([], by: newcomer) == .malformed(.truncated))
        #expect(refusal([9] + plain.dropFirst(), by: newcomer) == .malformed(.unknownVersion(9)))
        let invited = JoinRequest(by: newcomer, invite: invite).wireBytes
        for altered in tampered(invited) { #expect(refusal(altered, by: newcomer) != nil) }
        let forAnother = Invite(inviter: identity(9).nodeID, network: own, url: "http://127.0.0.1:1", expires: present)
        #expect(refusal(JoinRequest(by: newcomer, invite: forAnother).wireBytes, by: newcomer) == .badProof)
    }

    @Test(arguments: ["192.168.1.5:8080", "127.0.0.1:8080", "169.254.1.1:8080", "[fd00::1]:8080", "[::1]:8080"])
    func `an address of the newcomer's own network is refused where it is no use`(text: String) throws {
        let address = try #require(Endpoint(text))
        let good = try #require(Endpoint("9.9.9.9:8080"))
        let body = JoinRequest(by: newcomer, invite: invite, reachedAt: [good, address]).wireBytes
        func check(refusesPrivate: Bool, seenAs: String) throws(JoinRefusal) -> JoinRequest {
            try JoinAdmission.check(
                body, signedBy: newcomer.nodeID, own: inviter.nodeID, isOpen: true, refusesPrivate: refusesPrivate,
                seenAs: IPAddress(seenAs))
        }
        #expect(try check(refusesPrivate: false, seenAs: "9.9.9.9").reachedAt == [good, address])
        let refusal = JoinRefusal.privateAddress(address, seenAs: good.address)
        #expect(throws: refusal) { try check(refusesPrivate: true, seenAs: "9.9.9.9") }
        #expect(throws: JoinRefusal.privateAddress(address, seenAs: nil)) {
            try check(refusesPrivate: true, seenAs: "192.168.1.1")
        }
        #expect(refusal.status == 403)
        #expect(
            refusal.description
                == "Members cannot reach the newcomer at its private address \(address.address); start "
                + "it with --url http://9.9.9.9:8080, or write “url: http://9.9.9.9:8080” into its node.yaml, start it again, "
                + "and join then.")
        #expect(
            JoinRefusal.privateAddress(address, seenAs: nil).description.hasSuffix(
                " write “url: http://<name or address>:8080” into its node.yaml, start it again, and join then."))
    }

    @Test func `more addresses than a card has are not read`() throws {
        let many = try Array(repeating: #require(Endpoint("9.9.9.9:8080")), count: JoinRequest.addressLimit + 1)
        let body = JoinRequest(by: newcomer, invite: nil, reachedAt: many).wireBytes
        #expect(throws: JoinRefusal.self) {
            try JoinAdmission.check(body, signedBy: newcomer.nodeID, own: inviter.nodeID, isOpen: true)
        }
        #expect(throws: Never.self) {
            try JoinRequest(wireBytes: JoinRequest(by: newcomer, invite: nil, reachedAt: many.dropLast()).wireBytes)
        }
    }

    @Test func `every byte of an answer counts`() throws {
        let bytes = try answer(JoinRequest(by: newcomer, invite: nil)).wireBytes
        for altered in tampered(bytes) {
            guard let answer = try? JoinAnswer(wireBytes: altered) else { continue }
            #expect(throws: JoinFailure.self) {
                try AcceptedJoin(answer, for: newcomer, inviter: inviter.nodeID, network: club.founder.nodeID)
            }
        }
    }

    @Test func `an answer of another node is not trusted`() throws {
        let answer = try answer(JoinRequest(by: newcomer, invite: nil))
        #expect(throws: JoinFailure.self) {
            try AcceptedJoin(answer, for: newcomer, inviter: identity(9).nodeID, network: club.founder.nodeID)
        }
        #expect(throws: JoinFailure.self) {
            try AcceptedJoin(answer, for: newcomer, inviter: inviter.nodeID, network: identity(9).nodeID)
        }
        #expect(throws: JoinFailure.self) { try AcceptedJoin(answer, for: identity(9), inviter: nil, network: nil) }
        // The issuer's certificate must lead to the founder.
        let baseless = try self.answer(JoinRequest(by: newcomer, invite: nil), table: [])
        #expect(throws: JoinFailure.untrusted("its certificate does not lead to the network's founder")) {
            try AcceptedJoin(baseless, for: newcomer, inviter: nil, network: nil)
        }
    }

    @Test func `an agreement key without secrets is refused`() throws {
        var writer = WireWriter()
        writer.write(2 as UInt8)
        writer.write(newcomer.nodeID)
        writer.write(Bytes32.zero)
        writer.write(false)
        writer.write(list: [Endpoint]())
        let request = try JoinAdmission.check(
            writer.bytes, signedBy: newcomer.nodeID, own: inviter.nodeID, isOpen: true)
        #expect(throws: JoinRefusal.badAgreementKey) { try answer(request) }
    }

    @Test func `the address in an answer has one spelling`() throws {
        let answer = try JoinAdmission.answer(
            JoinRequest(by: identity(2), invite: nil), by: club.founder, network: club.founder.nodeID,
            networkKey: club.networkKey, table: [], certificates: [], seenAs: IPAddress("2001:db8::1"), at: present
        ).value
        let text = Array("2001:db8::1".utf8)
        let bytes = answer.wireBytes
        let start = try #require(bytes.indices.first { bytes[$0...].starts(with: text) })
        for spelling in ["2001:DB8::1", "2001:db8:0::1", "::ffff:1.2.3.4"] {
            let other =
                bytes[..<(start - 1)] + [UInt8(spelling.utf8.count)] + spelling.utf8 + bytes[(start + text.count)...]
            #expect(throws: WireError.malformed("an invalid address")) { try JoinAnswer(wireBytes: other) }
        }
        #expect(try JoinAnswer(wireBytes: bytes) == answer)
    }
}
