/// Queues whose elements can be removed from the middle: doubly linked lists of numbered slots. It takes constant time
/// to add a slot, to remove one, or to find the first. Storage grows with the highest slot number used so far.
struct SlotQueues {
    /// The first and last slot of one chain. A `SlotQueues` value can hold several chains, each with its own `Ends`. A
    /// slot can be in only one chain at a time.
    struct Ends {
        fileprivate(set) var first = Links.none
        fileprivate(set) var last = Links.none

        /// The slot that has been in the queue longest.
        var longest: Int? { first == Links.none ? nil : Int(first) }
    }

    fileprivate struct Links {
        static let none: Int32 = -1
        var before = none
        var after = none
    }

    private var links: [Links] = []

    mutating func append(_ slot: Int, to ends: inout Ends) {
        while links.count <= slot { links.append(Links()) }
        let number = Int32(slot)
        links[slot] = Links(before: ends.last, after: Links.none)
        if ends.last == Links.none { ends.first = number } else { links[Int(ends.last)].after = number }
        ends.last = number
    }

    /// `slot` has to be in the chain that `ends` describes.
    mutating func remove(_ slot: Int, from ends: inout Ends) {
        let own = links[slot]
        if own.before == Links.none { ends.first = own.after } else { links[Int(own.before)].after = own.after }
        if own.after == Links.none { ends.last = own.before } else { links[Int(own.after)].before = own.before }
        links[slot] = Links()
    }
}
