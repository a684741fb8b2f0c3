import EtcdBase
import EtcdWire

package typealias Descent = Sitepb.Descent

/// Histories are ordered by descent. A forced start knows its parent, and a restore does if the snapshot names it.
extension Descent {
    /// They travel in a header of every dial.
    package static var ancestorsMax: Int { 16 }

    /// It was restored or forced, and has acknowledged no client's write.
    package var isProvisional: Bool { provisionalTerm != 0 }

    /// For a history that is restored or forced from this one. `begin` completes it.
    package var child: Descent {
        var parent = Sitepb.Ancestor()
        parent.origin = origin
        parent.number = number
        var child = Descent()
        child.generation = generation &+ 1
        child.ancestors = [parent] + ancestors.prefix(Self.ancestorsMax - 1)
        return child
    }

    /// `term`: the last one whose entries belong to the parent.
    package mutating func begin(_ origin: Origin, number: UInt64, after term: Term) {
        self.origin = origin.id
        self.number = number
        provisionalTerm = max(1, term.rawValue)
    }

    /// What two members of one history know together. Each founder of a restored cluster draws a number, and the least one stays.
    package func merged(with other: Descent) -> Descent {
        guard other.origin == origin, other.generation > 0 else { return self }
        guard generation > 0 else { return other }
        var merged: Descent = (other.generation, number) > (generation, other.number) ? other : self
        merged.provisionalTerm = min(provisionalTerm, other.provisionalTerm)
        return merged
    }

    /// The last revision that this history has of `former`; 0 if that is not known.
    package func revision(sharedWith former: MemberHistory) -> Int64 {
        let position: Int? = ancestors.firstIndex { $0.origin == 0 ? !former.isRecovery : $0.origin == former.origin?.id }
        guard let position else { return 0 }
        return ancestors[...position].map(\.sharedRevision).min() ?? 0
    }
}

extension Sitepb.Memory {
    /// The stored record may be of another origin, as after an interrupted start.
    package func descent(of origin: Origin?) -> Descent {
        let id: UInt64 = origin?.id ?? 0
        if let descent, descent.origin == id { return descent }
        return Descent.with { $0.origin = id }
    }

    /// The member is fenced, for another reason than a site takeover.
    package var isFenced: Bool { !fencedBecause.isEmpty || supersededAt != 0 }

    /// The members that a forced start has removed, and that are not told so while it may be a mistake. Upstream members would exit.
    package func provisionallyRemoved(_ origin: Origin?) -> Set<MemberID> {
        let mayBeMistake: Bool = descent(of: origin).isProvisional || !fencedBecause.isEmpty
        return mayBeMistake ? Set(forcedOut.map { MemberID($0) }) : []
    }
}

extension Lineage {
    package init(_ origin: Origin?, takeover: Sitepb.Takeover? = nil, descent: Descent = Descent()) {
        self.init()
        self.origin = origin?.id ?? 0
        beganAt = origin?.rewoundAt ?? 0
        takeoverRevision = takeover?.revision ?? 0
        takenOverAt = takeover?.unixSeconds ?? 0
        ancestors = descent.ancestors.map(\.origin)
    }
}
