import EtcdBase

/// What a GET shows: a file, or a directory with its children. Written from the tree without a copy of it, and without recursion.
extension V2Store {
    private struct OpenDirectory {
        var slot: UInt32
        var children: [UInt32]
        var next = 0
        /// Length of its path.
        var pathLength: Int
    }

    /// Appends `{"action":"get","node":{…}}`. Hidden keys are shown only if the path names them. Nothing is appended in case of an error.
    ///
    /// `bytesMax`: a longer listing is refused, since it is made as a whole.
    package mutating func get(
        _ path: V2Path, isRecursive: Bool = false, isSorted: Bool = false, now: Int64, bytesMax: Int = .max, without prefix: [UInt8] = [],
        into out: inout ByteBuffer
    ) throws(V2Error) {
        let start = out.count
        do throws(V2Error) {
            let top = try find(path)
            out.append("{\"action\":\"get\",\"node\":")
            guard write(top, path.text, isRecursive, isSorted, now, bytesMax: bytesMax, without: prefix, into: &out) else {
                throw V2Error(
                    .raftInternal, "the listing is longer than \(bytesMax) bytes: ask for a smaller directory, or without its subdirectories",
                    index: index)
            }
            out.append("}")
            statistics.count(.get, succeeded: true)
            activity.countRead(isRecursive: isRecursive, succeeded: true)
        } catch {
            out.truncate(to: start)
            statistics.count(.get, succeeded: false)
            activity.countRead(isRecursive: isRecursive, succeeded: false)
            throw error
        }
    }

    private func write(
        _ top: UInt32, _ key: [UInt8], _ isRecursive: Bool, _ isSorted: Bool, _ now: Int64, bytesMax: Int, without prefix: [UInt8],
        into out: inout ByteBuffer
    ) -> Bool {
        let start = out.count
        // Of the root, the path to a child has no second slash.
        var path = top == V2Tree.root ? [] : key
        var open: [OpenDirectory] = []

        func begin(_ slot: UInt32, key: [UInt8]) {
            let record = records[Int(slot)]
            V2Node.writeHead(
                key, values.span(record.value), hasValue: !record.isDirectory, record.isDirectory, record.expiration == 0 ? nil : record.expiration,
                Self.secondsLeft(record.expiration, now), into: &out, without: prefix)
            guard record.isDirectory, slot == top || isRecursive else { return end(slot) }
            let children = tree.children(slot, sorted: isSorted).filter { !tree.isHidden($0) }
            guard !children.isEmpty else { return end(slot) }
            out.append("\"nodes\":[")
            open.append(OpenDirectory(slot: slot, children: children, pathLength: path.count))
        }
        func end(_ slot: UInt32) { V2Node.writeEnd(records[Int(slot)].modifiedIndex, records[Int(slot)].createdIndex, into: &out) }

        begin(top, key: key)
        while let directory = open.last {
            guard out.count - start <= bytesMax else { return false }
            path.removeLast(path.count - directory.pathLength)
            guard directory.next < directory.children.count else {
                open.removeLast()
                out.append("],")
                end(directory.slot)
                continue
            }
            if directory.next > 0 { out.append(",") }
            open[open.count - 1].next += 1
            let child = directory.children[directory.next]
            tree.append(child, to: &path)
            begin(child, key: path)
        }
        return true
    }

    /// The text of `/v2/stats/store`.
    package func writeStatistics(into out: inout ByteBuffer) { statistics.write(watchers: watchers.count, into: &out) }

    /// All files below a directory, with their paths. For the members and other small parts of the tree.
    package func files(below path: String) -> [(path: [UInt8], value: [UInt8])] {
        let top = tree.find(V2Path(path))
        guard top != V2Tree.none else { return [] }
        var files: [(path: [UInt8], value: [UInt8])] = []
        var slot = tree.deepest(top)
        while slot != top {
            if !records[Int(slot)].isDirectory { files.append((tree.path(slot), value(slot))) }
            slot = tree.following(slot)
        }
        return files
    }

    package func hasChildren(of path: String) -> Bool {
        let top: UInt32 = tree.find(V2Path(path))
        return top != V2Tree.none && tree.firstChild(top) != V2Tree.none
    }

    /// How many keys of clients were there at `index` and still are.
    package func clientKeys(through index: UInt64) -> Int {
        var count = 0
        for slot in 0..<UInt32(tree.slotCount) where tree.isUsed(slot) && !records[Int(slot)].isDirectory {
            if records[Int(slot)].createdIndex <= index, !tree.path(slot).starts(with: "/0/".utf8) { count += 1 }
        }
        return count
    }

    /// Whether there is anything besides the members and the cluster's version.
    package var hasClientData: Bool {
        var child = tree.firstChild(V2Tree.root)
        while child != V2Tree.none {
            if !tree.name(child).equals(Self.membersName.rawSpan), tree.firstChild(child) != V2Tree.none { return true }
            child = tree.nextSibling(child)
        }
        return false
    }

    private static let membersName = [UInt8(ascii: "0")]
}
