import Catalogue
import NodeSettings
import Primitives

extension Settings {
    /// A sentence for each setting that has no effect, with what to change.
    /// - Parameters:
    ///   - isReachedDirectly: whether the node's URL leads to its own port, and not to a web server or a router.
    ///   - endpoints: where the node tells others to reach it.
    func ignored(isReachedDirectly: Bool, isFounder: Bool, at endpoints: [Endpoint]) -> [String] {
        var sentences: [String] = []
        if !isReachedDirectly, self.url?.hasPrefix("https:") != true, self.domain != nil || tls != nil {
            sentences.append(
                "“\(tls == nil ? "domain" : "tlsCertificate")” gives no links with https, since “url” does not lead to "
                    + "the port in “listen”; make the two agree, or give the web server in front a certificate.")
        } else if self.domain != nil, tls == nil, !self.acme.isAgreed {
            sentences.append(
                "“domain” gets no certificate, since “acme” has “agree: false”; remove that, or set “tlsCertificate”.")
        }
        if self.listen.address.isIPv4, !self.listen.address.isLoopback, isReachedDirectly,
            endpoints.allSatisfy({ !$0.address.isIPv4 })
        {
            sentences.append(
                "Links name an IPv6 address, but the node listens only on IPv4; set “listen” to \"[::]:\(self.listen.port)\"."
            )
        }
        if self.isOpen, !isFounder {
            sentences.append("“open” counts only at the network's founder; remove it, and see `\(program) network`.")
        }
        if self.networkName != nil, tls == nil, !self.acme.isAgreed {
            sentences.append(
                "“networkName” gets no certificate, since “acme” has “agree: false”; remove that, or set “tlsCertificate”."
            )
        }
        return sentences + ignoredAmounts
    }

    private var ignoredAmounts: [String] {
        let (share, keep, daily) = (self.share, self.keep, self.daily)
        var sentences: [String] = []
        if let keep, keep > share {
            sentences.append(
                "“keep” is more than the share of \(share), which is all that is kept; lower it, or raise “share”.")
        }
        if let daily, daily > share, self.allowance.period != .hour {
            sentences.append(
                "“daily” limits nothing, since it is more than the share of \(share); lower it, or raise “share”.")
        }
        if self.disk == .zero,
            !policy.publishers.isEmpty || !policy.mediaTypes.isEmpty || policy.publisherLimit != nil
                || policy.longestFile != HoldingPolicy().longestFile
        {
            sentences.append("“accept” brings no copies here, since “disk” is 0; raise that, or remove “accept”.")
        }
        return sentences
    }

    /// A sentence if the disk is full long before copies have the room that `disk` gives them.
    func ignoredDisk(free: ByteCount, held: ByteCount) -> String? {
        guard let disk = self.disk, disk / 2 > free + held else { return nil }
        return "“disk” gives \(disk) to copies, but the disk has only \(free + held) for them; lower it, or make room."
    }
}
