/// Arrays that grow with little unused memory. This matters in a simulation, where each of ten thousand nodes has
/// arrays of its own.
extension Array {
    /// Appends `element`. A full array grows by an eighth and 8 elements, whereas `append` alone may double it.
    @inlinable
    public mutating func appendSparingly(_ element: Element) {
        if count == capacity { reserveCapacity(count + count / 8 + 8) }
        append(element)
    }
}

extension RandomAccessCollection where Index == Int {
    /// The index of the first element whose key is not below `sought`. Keys must ascend, and should be uniformly
    /// distributed, as hashes and public keys are.
    ///
    /// The index is first estimated from the value of the key. A binary search near this estimate then reads only a few
    /// adjacent elements. If the keys are not uniformly distributed, the search needs a few more steps.
    @inlinable
    public func insertionIndex(of sought: UInt64, by key: (Element) -> UInt64) -> Int {
        guard count > 16 else { return partitioningIndex { key($0) >= sought } }
        let guess = startIndex + Int(sought.multipliedFullWidth(by: UInt64(count)).high)
        var (low, high, step) = (guess, guess, 16)
        if key(self[guess]) < sought {
            repeat {
                (low, high) = (high + 1, Swift.min(high + step, endIndex))
                step *= 4
            } while high < endIndex && key(self[high]) < sought
        } else {
            repeat {
                (low, high) = (Swift.max(low - step, startIndex), low)
                step *= 4
            } while low > startIndex && key(self[low]) >= sought
        }
        return partitioningIndex(in: low..<high) { key($0) >= sought }
    }

    /// The index of the first element that satisfies `isSecond`, in `range` or in the whole collection. All elements
    /// that do not satisfy `isSecond` must come before those that do.
    @inlinable
    public func partitioningIndex(in range: Range<Int>? = nil, where isSecond: (Element) -> Bool) -> Int {
        var (low, left) = (range?.lowerBound ?? startIndex, range?.count ?? count)
        // In this form, the processor has no jump to predict.
        while left > 1 {
            let half = left / 2
            low &+= isSecond(self[low &+ half]) ? 0 : half
            left &-= half
        }
        return left == 0 || isSecond(self[low]) ? low : low + 1
    }

    /// The index of the element with this key; nil if there is none. Keys must ascend.
    @inlinable
    public func sortedIndex<Key: Comparable>(of sought: Key, by key: (Element) -> Key) -> Int? {
        let index = partitioningIndex { key($0) >= sought }
        return index < endIndex && key(self[index]) == sought ? index : nil
    }
}
