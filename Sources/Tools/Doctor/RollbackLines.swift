import EtcdBase

/// What members say about a rollback to upstream etcd, by their labels. No lines if none has `--keep-bbolt`.
package func rollbackLines(_ members: [(label: String, rollback: String)]) -> [String] {
    guard members.contains(where: { !$0.rollback.isEmpty }) else { return [] }
    return Dictionary(grouping: members, by: \.rollback).ordered { $0.key > $1.key }.map { text, group in
        let labels: String = group.map(\.label).ordered().joined(separator: ", ")
        return text.isEmpty
            ? "No bbolt checkpoint is reported by \(labels): upstream members need none, others need --keep-bbolt or etcdutl migrate."
            : "A rollback of \(labels) is \(text)."
    }
}
