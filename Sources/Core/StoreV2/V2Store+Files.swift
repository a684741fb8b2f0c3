import EtcdBase

extension V2Store {
    /// The value of a file and the index of its last change; nil where there is none. Statistics do not count this.
    package func file(_ path: V2Path) -> (value: [UInt8], modifiedIndex: UInt64)? {
        let slot = tree.find(path)
        guard slot != V2Tree.none, !records[Int(slot)].isDirectory else { return nil }
        return (value(slot), records[Int(slot)].modifiedIndex)
    }
}
