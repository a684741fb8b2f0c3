import EtcdBase

/// The operations of v2.md §1 to §4. Each changes the tree, adds one event to the history and wakes who waits for it; or it fails and
/// changes nothing.
extension V2Store {
    /// Times before this are no expiry (the year 2000), as in etcd.
    private static let leastExpiration: Int64 = 946_684_800_000_000_000

    /// PUT: replaces a file, or creates a file or a directory. Directories on the way to it come into being.
    /// `expiration` is in nanoseconds since 1970; 0 for none.
    @discardableResult
    package mutating func set(
        _ path: V2Path, _ value: [UInt8], isDirectory: Bool = false, expiration: Int64 = 0, isRefresh: Bool = false, now: Int64
    ) throws(V2Error) -> V2Event {
        try counting(.set) { (store) throws(V2Error) in
            var old = V2Tree.none
            do throws(V2Error) { old = try store.find(path) } catch {
                if error.code != .keyNotFound || isRefresh { throw error }
            }
            try store.checkWritable(path)
            let value = isRefresh ? store.value(old) : value
            var previous: V2Node?
            if old != V2Tree.none {
                guard !store.records[Int(old)].isDirectory else { throw store.error(.notFile, path.text) }
                previous = store.view(old, path.text, now: now)
                store.remove(old)
            }
            let node = store.place(path, value, isDirectory, expiration, now)
            return store.conclude(V2Event(.set, node, previous: previous), isRefresh: isRefresh)
        }
    }

    /// PUT with prevExist=false.
    @discardableResult
    package mutating func create(
        _ path: V2Path, _ value: [UInt8], isDirectory: Bool = false, expiration: Int64 = 0, now: Int64
    ) throws(V2Error) -> V2Event {
        try counting(.create) { (store) throws(V2Error) in
            try store.checkWritable(path)
            var found: UInt32 = V2Tree.none
            do throws(V2Error) { found = try store.find(path) } catch { if error.code != .keyNotFound { throw error } }
            guard found == V2Tree.none else { throw store.error(.nodeExists, path.text) }
            return store.conclude(V2Event(.create, store.place(path, value, isDirectory, expiration, now)))
        }
    }

    /// POST: creates a node below `parent` whose name is the next index, with 20 digits.
    @discardableResult
    package mutating func createInOrder(
        _ parent: V2Path, _ value: [UInt8], isDirectory: Bool = false, expiration: Int64 = 0, now: Int64
    ) throws(V2Error) -> V2Event {
        let digits = String(index + 1)
        let name = String(repeating: "0", count: 20 - digits.count) + digits
        return try create(V2Path(parent.text + Array("/\(name)".utf8)), value, isDirectory: isDirectory, expiration: expiration, now: now)
    }

    /// PUT with prevExist=true: the node keeps the index at which it was created.
    ///
    /// `renewsDirectories`: a directory may get a new time to live. Members of 3.5 refuse that, and all members must do the same.
    @discardableResult
    package mutating func update(
        _ path: V2Path, _ value: [UInt8], expiration: Int64 = 0, isRefresh: Bool = false, renewsDirectories: Bool = false, now: Int64
    ) throws(V2Error) -> V2Event {
        try counting(.update) { (store) throws(V2Error) in
            try store.checkWritable(path)
            let slot = try store.find(path)
            let isDirectory = store.records[Int(slot)].isDirectory
            if isDirectory {
                guard value.isEmpty else { throw store.error(.notFile, path.text) }
                guard renewsDirectories else {
                    throw V2Error(.raftInternal, "nodePath \(String(decoding: path.text, as: UTF8.self)) : Not a file ()")
                }
            }
            return store.rewrite(slot, path, .update, isRefresh || isDirectory ? nil : value, expiration, isRefresh: isRefresh, now)
        }
    }

    /// PUT with prevValue or prevIndex. An empty value and an index of 0 are not compared.
    @discardableResult
    package mutating func compareAndSwap(
        _ path: V2Path, previousValue: [UInt8], previousIndex: UInt64, _ value: [UInt8], expiration: Int64 = 0, isRefresh: Bool = false,
        now: Int64
    ) throws(V2Error) -> V2Event {
        try counting(.compareAndSwap) { (store) throws(V2Error) in
            try store.checkWritable(path)
            let slot = try store.findFile(path, previousValue, previousIndex)
            return store.rewrite(slot, path, .compareAndSwap, isRefresh ? nil : value, expiration, isRefresh: isRefresh, now)
        }
    }

    /// DELETE. A directory must be asked for, and must be empty or removed recursively.
    @discardableResult
    package mutating func delete(_ path: V2Path, isDirectory: Bool, isRecursive: Bool, now: Int64) throws(V2Error) -> V2Event {
        try counting(.delete) { (store) throws(V2Error) in
            try store.checkWritable(path)
            let slot = try store.find(path)
            if store.records[Int(slot)].isDirectory {
                guard isDirectory || isRecursive else { throw store.error(.notFile, path.text) }
                guard isRecursive || store.tree.firstChild(slot) == V2Tree.none else { throw store.error(.directoryNotEmpty, path.text) }
            }
            return store.end(slot, path, .delete, now)
        }
    }

    /// DELETE with prevValue or prevIndex.
    @discardableResult
    package mutating func compareAndDelete(
        _ path: V2Path, previousValue: [UInt8], previousIndex: UInt64, now: Int64
    ) throws(V2Error) -> V2Event {
        try counting(.compareAndDelete) { (store) throws(V2Error) in
            let slot = try store.findFile(path, previousValue, previousIndex)
            return store.end(slot, path, .compareAndDelete, now)
        }
    }

    /// Whether some key has a time to live, and when the first one ends, in nanoseconds since 1970.
    package var nextExpiration: Int64? { expirations.first?.rank }

    /// Removes what is due at `time`, each with an event of its own.
    package mutating func expire(through time: Int64, now: Int64) {
        while let first = expirations.first?.rank, first <= time {
            // Slots differ between members. Keys that end at the same moment go in the order in which they were written.
            var due: [UInt32] = []
            while let (rank, slot) = expirations.first, rank == first {
                due.append(slot)
                expirations.remove(slot)
            }
            due.sort {
                (records[Int($0)].modifiedIndex, records[Int($0)].createdIndex) < (records[Int($1)].modifiedIndex, records[Int($1)].createdIndex)
            }
            // One that went together with its directory has left its slot, which nothing takes meanwhile.
            for slot in due where tree.isUsed(slot) && records[Int(slot)].expiration == first {
                statistics.expired &+= 1
                activity.expired &+= 1
                _ = end(slot, V2Path(tree.path(slot)), .expire, now)
            }
        }
    }

    // MARK: - Parts of them

    private mutating func counting(
        _ operation: V2Statistics.Operation, _ body: (inout V2Store) throws(V2Error) -> V2Event
    ) throws(V2Error) -> V2Event {
        do throws(V2Error) {
            let event = try body(&self)
            statistics.count(operation, succeeded: true)
            activity.countWrite(operation, succeeded: true)
            return event
        } catch {
            statistics.count(operation, succeeded: false)
            activity.countWrite(operation, succeeded: false)
            throw error
        }
    }

    private static let fixedPaths = ["/", "/0", "/1"].map { Array($0.utf8) }

    private func checkWritable(_ path: V2Path) throws(V2Error) {
        if Self.fixedPaths.contains(path.text) { throw error(.rootIsReadOnly, [UInt8(ascii: "/")]) }
    }

    private func findFile(_ path: V2Path, _ previousValue: [UInt8], _ previousIndex: UInt64) throws(V2Error) -> UInt32 {
        let slot = try find(path)
        let record = records[Int(slot)]
        guard !record.isDirectory else { throw error(.notFile, path.text) }
        let hasValue = previousValue.isEmpty || values.span(record.value).equals(previousValue.rawSpan)
        let hasIndex = previousIndex == 0 || record.modifiedIndex == previousIndex
        if hasValue, hasIndex { return slot }
        let values = "[\(String(decoding: previousValue, as: UTF8.self)) != \(String(decoding: value(slot), as: UTF8.self))]"
        let indexes = "[\(previousIndex) != \(record.modifiedIndex)]"
        throw V2Error(.compareFailed, hasValue ? indexes : hasIndex ? values : "\(values) \(indexes)", index: index)
    }

    /// Adds a node that does not exist, with its directories. Requires that none of them is a file.
    private mutating func place(
        _ path: V2Path, _ value: [UInt8], _ isDirectory: Bool, _ expiration: Int64, _ now: Int64
    ) -> V2Node {
        let next = index + 1
        var slot = V2Tree.root
        for level in 0..<path.depth - 1 {
            let child = tree.child(slot, path.name(level))
            slot = child != V2Tree.none ? child : add(path.name(level), to: slot, Record(createdIndex: next, modifiedIndex: next, isDirectory: true))
        }
        let expiration = expiration < Self.leastExpiration ? 0 : expiration
        let record = Record(
            createdIndex: next, modifiedIndex: next, expiration: expiration, value: isDirectory ? .init() : values.insert(value.rawSpan),
            isDirectory: isDirectory)
        return view(add(path.name(path.depth - 1), to: slot, record), path.text, now: now)
    }

    /// `value` is nil if it stays.
    private mutating func rewrite(
        _ slot: UInt32, _ path: V2Path, _ action: V2Event.Action, _ value: [UInt8]?, _ expiration: Int64, isRefresh: Bool, _ now: Int64
    ) -> V2Event {
        let previous = view(slot, path.text, now: now)
        if let value { setValue(value, of: slot) }
        records[Int(slot)].modifiedIndex = index + 1
        setExpiration(expiration, of: slot)
        unstored.note(slot, if: isStored)
        return conclude(V2Event(action, view(slot, path.text, now: now), previous: previous), isRefresh: isRefresh)
    }

    /// Removes a node. Everything below it goes in the same event.
    private mutating func end(_ slot: UInt32, _ path: V2Path, _ action: V2Event.Action, _ now: Int64) -> V2Event {
        let previous = view(slot, path.text, now: now)
        let node = V2Node(
            key: path.text, isDirectory: previous.isDirectory, modifiedIndex: index + 1, createdIndex: previous.createdIndex)
        let event = V2Event(action, node, previous: previous)
        if previous.isDirectory { watchers.notifyRemoval(of: slot, in: tree, at: path, event) }
        remove(slot)
        return conclude(event)
    }

    private mutating func conclude(_ event: V2Event, isRefresh: Bool = false) -> V2Event {
        var event = event
        event.isRefresh = isRefresh
        record(event)
        if !isRefresh { watchers.notify(event) }
        return event
    }
}
