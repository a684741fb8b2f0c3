// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase
import EtcdWireCore

extension Sitepb {
    package struct Takeover: WireMessage {
        package var site: String = ""
        package var voters: [UInt64] = []
        package var shutOut: [UInt64] = []
        package var unixSeconds: Int64 = 0
        package var rank: Int64 = 0
        package var keptIndex: UInt64 = 0
        package var keptTerm: UInt64 = 0
        package var term: UInt64 = 0
        package var sharedIndex: UInt64 = 0
        package var sharedRevision: Int64 = 0
        package var revision: Int64 = 0
        package var confirmed: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.site = try cursor.string(span, tag)
                case 2: try cursor.uint64s(span, tag, into: &self.voters)
                case 3: try cursor.uint64s(span, tag, into: &self.shutOut)
                case 4: self.unixSeconds = try cursor.int64(span, tag)
                case 5: self.rank = try cursor.int64(span, tag)
                case 6: self.keptIndex = try cursor.uint64(span, tag)
                case 7: self.keptTerm = try cursor.uint64(span, tag)
                case 8: self.term = try cursor.uint64(span, tag)
                case 9: self.sharedIndex = try cursor.uint64(span, tag)
                case 10: self.sharedRevision = try cursor.int64(span, tag)
                case 11: self.revision = try cursor.int64(span, tag)
                case 12: self.confirmed = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.site)
            size &+= FieldSize.of(0x12, packed: self.voters)
            size &+= FieldSize.of(0x1a, packed: self.shutOut)
            size &+= FieldSize.of(0x20, int64: self.unixSeconds)
            size &+= FieldSize.of(0x28, int64: self.rank)
            size &+= FieldSize.of(0x30, uint64: self.keptIndex)
            size &+= FieldSize.of(0x38, uint64: self.keptTerm)
            size &+= FieldSize.of(0x40, uint64: self.term)
            size &+= FieldSize.of(0x48, uint64: self.sharedIndex)
            size &+= FieldSize.of(0x50, int64: self.sharedRevision)
            size &+= FieldSize.of(0x58, int64: self.revision)
            size &+= FieldSize.of(0x60, bool: self.confirmed)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.site)
            buffer.field(0x12, packed: self.voters)
            buffer.field(0x1a, packed: self.shutOut)
            buffer.field(0x20, int64: self.unixSeconds)
            buffer.field(0x28, int64: self.rank)
            buffer.field(0x30, uint64: self.keptIndex)
            buffer.field(0x38, uint64: self.keptTerm)
            buffer.field(0x40, uint64: self.term)
            buffer.field(0x48, uint64: self.sharedIndex)
            buffer.field(0x50, int64: self.sharedRevision)
            buffer.field(0x58, int64: self.revision)
            buffer.field(0x60, bool: self.confirmed)
        }
        package static let schema = MessageSchema("site,voters,shut_out|shutOut,unix_seconds|unixSeconds,rank,kept_index|keptIndex,kept_term|keptTerm,term,shared_index|sharedIndex,shared_revision|sharedRevision,revision,confirmed", [MessageSchema.Field(1, .string), MessageSchema.Field(2, .uint64, .packed), MessageSchema.Field(3, .uint64, .packed), MessageSchema.Field(4, .int64), MessageSchema.Field(5, .int64), MessageSchema.Field(6, .uint64), MessageSchema.Field(7, .uint64), MessageSchema.Field(8, .uint64), MessageSchema.Field(9, .uint64), MessageSchema.Field(10, .int64), MessageSchema.Field(11, .int64), MessageSchema.Field(12, .bool)])
    }
}

extension Sitepb {
    package struct Takeovers: WireMessage {
        package var takeovers: [Sitepb.Takeover] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, appendingTo: &self.takeovers)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            for value in self.takeovers { size &+= FieldSize.of(0xa, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            for value in self.takeovers { buffer.field(0xa, always: value) }
        }
        package static let schema = MessageSchema("takeovers", [MessageSchema.Field(1, .message(Sitepb.Takeover.self), .repeated)])
    }
}

extension Sitepb {
    package struct Memory: WireMessage {
        package var takeovers: [Sitepb.Takeover] = []
        package var shutOut: Bool = false
        package var sharedRevision: Int64 = 0
        package var rejoinSeconds: Int64 = 0
        package var clusterID: UInt64 = 0
        package var memberID: UInt64 = 0
        package var members: [Etcdserverpb.Member] = []
        package var fencedBecause: String = ""
        package var forcedAt: [String] = []
        package var forcedOut: [UInt64] = []
        package var descent: Sitepb.Descent?
        package var supersededAt: UInt64 = 0
        package var rivals: [UInt64] = []
        package var forceWasRefused: Bool = false
        package var fencedBy: [Sitepb.Rival] = []
        package var overruledRivals: [UInt64] = []
        package var refusedBesideOlderPeer: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, appendingTo: &self.takeovers)
                case 2: self.shutOut = try cursor.bool(span, tag)
                case 3: self.sharedRevision = try cursor.int64(span, tag)
                case 4: self.rejoinSeconds = try cursor.int64(span, tag)
                case 5: self.clusterID = try cursor.uint64(span, tag)
                case 6: self.memberID = try cursor.uint64(span, tag)
                case 7: try cursor.message(span, tag, appendingTo: &self.members)
                case 8: self.fencedBecause = try cursor.string(span, tag)
                case 9: self.forcedAt.append(try cursor.string(span, tag))
                case 10: try cursor.uint64s(span, tag, into: &self.forcedOut)
                case 12: try cursor.message(span, tag, into: &self.descent)
                case 13: self.supersededAt = try cursor.uint64(span, tag)
                case 14: try cursor.uint64s(span, tag, into: &self.rivals)
                case 15: self.forceWasRefused = try cursor.bool(span, tag)
                case 16: try cursor.message(span, tag, appendingTo: &self.fencedBy)
                case 17: try cursor.uint64s(span, tag, into: &self.overruledRivals)
                case 18: self.refusedBesideOlderPeer = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            for value in self.takeovers { size &+= FieldSize.of(0xa, always: value) }
            size &+= FieldSize.of(0x10, bool: self.shutOut)
            size &+= FieldSize.of(0x18, int64: self.sharedRevision)
            size &+= FieldSize.of(0x20, int64: self.rejoinSeconds)
            size &+= FieldSize.of(0x28, uint64: self.clusterID)
            size &+= FieldSize.of(0x30, uint64: self.memberID)
            for value in self.members { size &+= FieldSize.of(0x3a, always: value) }
            size &+= FieldSize.of(0x42, string: self.fencedBecause)
            for value in self.forcedAt { size &+= FieldSize.of(0x4a, always: value) }
            size &+= FieldSize.of(0x52, packed: self.forcedOut)
            size &+= FieldSize.of(0x62, message: self.descent)
            size &+= FieldSize.of(0x68, uint64: self.supersededAt)
            size &+= FieldSize.of(0x72, packed: self.rivals)
            size &+= FieldSize.of(0x78, bool: self.forceWasRefused)
            for value in self.fencedBy { size &+= FieldSize.of(0x82, always: value) }
            size &+= FieldSize.of(0x8a, packed: self.overruledRivals)
            size &+= FieldSize.of(0x90, bool: self.refusedBesideOlderPeer)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            for value in self.takeovers { buffer.field(0xa, always: value) }
            buffer.field(0x10, bool: self.shutOut)
            buffer.field(0x18, int64: self.sharedRevision)
            buffer.field(0x20, int64: self.rejoinSeconds)
            buffer.field(0x28, uint64: self.clusterID)
            buffer.field(0x30, uint64: self.memberID)
            for value in self.members { buffer.field(0x3a, always: value) }
            buffer.field(0x42, string: self.fencedBecause)
            for value in self.forcedAt { buffer.field(0x4a, always: value) }
            buffer.field(0x52, packed: self.forcedOut)
            buffer.field(0x62, message: self.descent)
            buffer.field(0x68, uint64: self.supersededAt)
            buffer.field(0x72, packed: self.rivals)
            buffer.field(0x78, bool: self.forceWasRefused)
            for value in self.fencedBy { buffer.field(0x82, always: value) }
            buffer.field(0x8a, packed: self.overruledRivals)
            buffer.field(0x90, bool: self.refusedBesideOlderPeer)
        }
        package static let schema = MessageSchema("takeovers,shut_out|shutOut,shared_revision|sharedRevision,rejoin_seconds|rejoinSeconds,cluster_id|clusterId,member_id|memberId,members,fenced_because|fencedBecause,forced_at|forcedAt,forced_out|forcedOut,descent,superseded_at|supersededAt,rivals,force_was_refused|forceWasRefused,fenced_by|fencedBy,overruled_rivals|overruledRivals,refused_beside_older_peer|refusedBesideOlderPeer", [MessageSchema.Field(1, .message(Sitepb.Takeover.self), .repeated), MessageSchema.Field(2, .bool), MessageSchema.Field(3, .int64), MessageSchema.Field(4, .int64), MessageSchema.Field(5, .uint64), MessageSchema.Field(6, .uint64), MessageSchema.Field(7, .message(Etcdserverpb.Member.self), .repeated), MessageSchema.Field(8, .string), MessageSchema.Field(9, .string, .repeated), MessageSchema.Field(10, .uint64, .packed), MessageSchema.Field(12, .message(Sitepb.Descent.self), .explicit), MessageSchema.Field(13, .uint64), MessageSchema.Field(14, .uint64, .packed), MessageSchema.Field(15, .bool), MessageSchema.Field(16, .message(Sitepb.Rival.self), .repeated), MessageSchema.Field(17, .uint64, .packed), MessageSchema.Field(18, .bool)])
    }
}

extension Sitepb {
    package struct Rival: WireMessage {
        package var fingerprint: UInt64 = 0
        package var address: String = ""
        package var hasTakenOver: Bool = false
        package var requiresLogin: Bool = false
        package var voterMark: UInt64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.fingerprint = try cursor.uint64(span, tag)
                case 2: self.address = try cursor.string(span, tag)
                case 3: self.hasTakenOver = try cursor.bool(span, tag)
                case 4: self.requiresLogin = try cursor.bool(span, tag)
                case 5: self.voterMark = try cursor.uint64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.fingerprint)
            size &+= FieldSize.of(0x12, string: self.address)
            size &+= FieldSize.of(0x18, bool: self.hasTakenOver)
            size &+= FieldSize.of(0x20, bool: self.requiresLogin)
            size &+= FieldSize.of(0x28, uint64: self.voterMark)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.fingerprint)
            buffer.field(0x12, string: self.address)
            buffer.field(0x18, bool: self.hasTakenOver)
            buffer.field(0x20, bool: self.requiresLogin)
            buffer.field(0x28, uint64: self.voterMark)
        }
        package static let schema = MessageSchema("fingerprint,address,has_taken_over|hasTakenOver,requires_login|requiresLogin,voter_mark|voterMark", [MessageSchema.Field(1, .uint64), MessageSchema.Field(2, .string), MessageSchema.Field(3, .bool), MessageSchema.Field(4, .bool), MessageSchema.Field(5, .uint64)])
    }
}

extension Sitepb {
    package struct Descent: WireMessage {
        package var origin: UInt64 = 0
        package var number: UInt64 = 0
        package var generation: UInt64 = 0
        package var ancestors: [Sitepb.Ancestor] = []
        package var provisionalTerm: UInt64 = 0
        package var forcedOnCopy: Bool = false
        package var forcedAfterShutOut: Bool = false
        package var forcedAfterRefusal: Bool = false
        package var replacedClusters: [UInt64] = []
        package var memberRevision: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.origin = try cursor.uint64(span, tag)
                case 2: self.number = try cursor.uint64(span, tag)
                case 3: self.generation = try cursor.uint64(span, tag)
                case 4: try cursor.message(span, tag, appendingTo: &self.ancestors)
                case 5: self.provisionalTerm = try cursor.uint64(span, tag)
                case 6: self.forcedOnCopy = try cursor.bool(span, tag)
                case 7: self.forcedAfterShutOut = try cursor.bool(span, tag)
                case 8: self.forcedAfterRefusal = try cursor.bool(span, tag)
                case 9: try cursor.uint64s(span, tag, into: &self.replacedClusters)
                case 10: self.memberRevision = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.origin)
            size &+= FieldSize.of(0x10, uint64: self.number)
            size &+= FieldSize.of(0x18, uint64: self.generation)
            for value in self.ancestors { size &+= FieldSize.of(0x22, always: value) }
            size &+= FieldSize.of(0x28, uint64: self.provisionalTerm)
            size &+= FieldSize.of(0x30, bool: self.forcedOnCopy)
            size &+= FieldSize.of(0x38, bool: self.forcedAfterShutOut)
            size &+= FieldSize.of(0x40, bool: self.forcedAfterRefusal)
            size &+= FieldSize.of(0x4a, packed: self.replacedClusters)
            size &+= FieldSize.of(0x50, int64: self.memberRevision)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.origin)
            buffer.field(0x10, uint64: self.number)
            buffer.field(0x18, uint64: self.generation)
            for value in self.ancestors { buffer.field(0x22, always: value) }
            buffer.field(0x28, uint64: self.provisionalTerm)
            buffer.field(0x30, bool: self.forcedOnCopy)
            buffer.field(0x38, bool: self.forcedAfterShutOut)
            buffer.field(0x40, bool: self.forcedAfterRefusal)
            buffer.field(0x4a, packed: self.replacedClusters)
            buffer.field(0x50, int64: self.memberRevision)
        }
        package static let schema = MessageSchema("origin,number,generation,ancestors,provisional_term|provisionalTerm,forced_on_copy|forcedOnCopy,forced_after_shut_out|forcedAfterShutOut,forced_after_refusal|forcedAfterRefusal,replaced_clusters|replacedClusters,member_revision|memberRevision", [MessageSchema.Field(1, .uint64), MessageSchema.Field(2, .uint64), MessageSchema.Field(3, .uint64), MessageSchema.Field(4, .message(Sitepb.Ancestor.self), .repeated), MessageSchema.Field(5, .uint64), MessageSchema.Field(6, .bool), MessageSchema.Field(7, .bool), MessageSchema.Field(8, .bool), MessageSchema.Field(9, .uint64, .packed), MessageSchema.Field(10, .int64)])
    }
}

extension Sitepb {
    package struct Ancestor: WireMessage {
        package var origin: UInt64 = 0
        package var number: UInt64 = 0
        package var sharedRevision: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.origin = try cursor.uint64(span, tag)
                case 2: self.number = try cursor.uint64(span, tag)
                case 3: self.sharedRevision = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.origin)
            size &+= FieldSize.of(0x10, uint64: self.number)
            size &+= FieldSize.of(0x18, int64: self.sharedRevision)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.origin)
            buffer.field(0x10, uint64: self.number)
            buffer.field(0x18, int64: self.sharedRevision)
        }
        package static let schema = MessageSchema("origin,number,shared_revision|sharedRevision", [MessageSchema.Field(1, .uint64), MessageSchema.Field(2, .uint64), MessageSchema.Field(3, .int64)])
    }
}

extension Sitepb {
    package struct HistoryReport: WireMessage {
        package var descent: Sitepb.Descent?
        package var leader: UInt64 = 0
        package var voters: [UInt64] = []
        package var learners: [UInt64] = []
        package var unstarted: [UInt64] = []
        package var shutOut: [UInt64] = []
        package var view: UInt64 = 0
        package var blank: Bool = false
        package var fenced: Bool = false
        package var onlyVoter: Bool = false
        package var hasSites: Bool = false
        package var removed: [UInt64] = []
        package var listsRemoved: Bool = false
        package var newcomer: Bool = false
        package var forcing: Bool = false
        package var revision: Int64 = 0
        package var lastWriteSeconds: Int64 = 0
        package var lastTerm: UInt64 = 0
        package var lastIndex: UInt64 = 0
        package var requiresLogin: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.descent)
                case 2: self.leader = try cursor.uint64(span, tag)
                case 3: try cursor.uint64s(span, tag, into: &self.voters)
                case 4: try cursor.uint64s(span, tag, into: &self.learners)
                case 5: try cursor.uint64s(span, tag, into: &self.unstarted)
                case 6: try cursor.uint64s(span, tag, into: &self.shutOut)
                case 7: self.view = try cursor.uint64(span, tag)
                case 8: self.blank = try cursor.bool(span, tag)
                case 9: self.fenced = try cursor.bool(span, tag)
                case 10: self.onlyVoter = try cursor.bool(span, tag)
                case 11: self.hasSites = try cursor.bool(span, tag)
                case 12: try cursor.uint64s(span, tag, into: &self.removed)
                case 13: self.listsRemoved = try cursor.bool(span, tag)
                case 14: self.newcomer = try cursor.bool(span, tag)
                case 15: self.forcing = try cursor.bool(span, tag)
                case 16: self.revision = try cursor.int64(span, tag)
                case 17: self.lastWriteSeconds = try cursor.int64(span, tag)
                case 18: self.lastTerm = try cursor.uint64(span, tag)
                case 19: self.lastIndex = try cursor.uint64(span, tag)
                case 20: self.requiresLogin = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.descent)
            size &+= FieldSize.of(0x10, uint64: self.leader)
            size &+= FieldSize.of(0x1a, packed: self.voters)
            size &+= FieldSize.of(0x22, packed: self.learners)
            size &+= FieldSize.of(0x2a, packed: self.unstarted)
            size &+= FieldSize.of(0x32, packed: self.shutOut)
            size &+= FieldSize.of(0x38, uint64: self.view)
            size &+= FieldSize.of(0x40, bool: self.blank)
            size &+= FieldSize.of(0x48, bool: self.fenced)
            size &+= FieldSize.of(0x50, bool: self.onlyVoter)
            size &+= FieldSize.of(0x58, bool: self.hasSites)
            size &+= FieldSize.of(0x62, packed: self.removed)
            size &+= FieldSize.of(0x68, bool: self.listsRemoved)
            size &+= FieldSize.of(0x70, bool: self.newcomer)
            size &+= FieldSize.of(0x78, bool: self.forcing)
            size &+= FieldSize.of(0x80, int64: self.revision)
            size &+= FieldSize.of(0x88, int64: self.lastWriteSeconds)
            size &+= FieldSize.of(0x90, uint64: self.lastTerm)
            size &+= FieldSize.of(0x98, uint64: self.lastIndex)
            size &+= FieldSize.of(0xa0, bool: self.requiresLogin)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.descent)
            buffer.field(0x10, uint64: self.leader)
            buffer.field(0x1a, packed: self.voters)
            buffer.field(0x22, packed: self.learners)
            buffer.field(0x2a, packed: self.unstarted)
            buffer.field(0x32, packed: self.shutOut)
            buffer.field(0x38, uint64: self.view)
            buffer.field(0x40, bool: self.blank)
            buffer.field(0x48, bool: self.fenced)
            buffer.field(0x50, bool: self.onlyVoter)
            buffer.field(0x58, bool: self.hasSites)
            buffer.field(0x62, packed: self.removed)
            buffer.field(0x68, bool: self.listsRemoved)
            buffer.field(0x70, bool: self.newcomer)
            buffer.field(0x78, bool: self.forcing)
            buffer.field(0x80, int64: self.revision)
            buffer.field(0x88, int64: self.lastWriteSeconds)
            buffer.field(0x90, uint64: self.lastTerm)
            buffer.field(0x98, uint64: self.lastIndex)
            buffer.field(0xa0, bool: self.requiresLogin)
        }
        package static let schema = MessageSchema("descent,leader,voters,learners,unstarted,shut_out|shutOut,view,blank,fenced,only_voter|onlyVoter,has_sites|hasSites,removed,lists_removed|listsRemoved,newcomer,forcing,revision,last_write_seconds|lastWriteSeconds,last_term|lastTerm,last_index|lastIndex,requires_login|requiresLogin", [MessageSchema.Field(1, .message(Sitepb.Descent.self), .explicit), MessageSchema.Field(2, .uint64), MessageSchema.Field(3, .uint64, .packed), MessageSchema.Field(4, .uint64, .packed), MessageSchema.Field(5, .uint64, .packed), MessageSchema.Field(6, .uint64, .packed), MessageSchema.Field(7, .uint64), MessageSchema.Field(8, .bool), MessageSchema.Field(9, .bool), MessageSchema.Field(10, .bool), MessageSchema.Field(11, .bool), MessageSchema.Field(12, .uint64, .packed), MessageSchema.Field(13, .bool), MessageSchema.Field(14, .bool), MessageSchema.Field(15, .bool), MessageSchema.Field(16, .int64), MessageSchema.Field(17, .int64), MessageSchema.Field(18, .uint64), MessageSchema.Field(19, .uint64), MessageSchema.Field(20, .bool)])
    }
}

extension Sitepb {
    package struct MemberState: WireMessage {
        package var id: UInt64 = 0
        package var term: UInt64 = 0
        package var leader: UInt64 = 0
        package var silenceMilliseconds: Int64 = 0
        package var lastIndex: UInt64 = 0
        package var lastTerm: UInt64 = 0
        package var commitIndex: UInt64 = 0
        package var commitTerm: UInt64 = 0
        package var appliedIndex: UInt64 = 0
        package var appliedTerm: UInt64 = 0
        package var revision: Int64 = 0
        package var voters: UInt64 = 0
        package var takeovers: [Sitepb.Takeover] = []
        package var shutOut: Bool = false
        package var sharedRevision: Int64 = 0
        package var lacksData: Bool = false
        package var holdsTakeover: Bool = false
        package var wantsAnswer: Bool = false
        package var hasHeardLeader: Bool = false
        package var members: [UInt64] = []
        package var listed: [Etcdserverpb.Member] = []
        package var blank: Bool = false
        package var lacksRoom: Bool = false
        package var fenced: Bool = false
        package var rewoundAt: Int64 = 0
        package var keys: Int64 = 0
        package var descent: Sitepb.Descent?
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.id = try cursor.uint64(span, tag)
                case 2: self.term = try cursor.uint64(span, tag)
                case 3: self.leader = try cursor.uint64(span, tag)
                case 4: self.silenceMilliseconds = try cursor.int64(span, tag)
                case 5: self.lastIndex = try cursor.uint64(span, tag)
                case 6: self.lastTerm = try cursor.uint64(span, tag)
                case 7: self.commitIndex = try cursor.uint64(span, tag)
                case 8: self.commitTerm = try cursor.uint64(span, tag)
                case 9: self.appliedIndex = try cursor.uint64(span, tag)
                case 10: self.appliedTerm = try cursor.uint64(span, tag)
                case 11: self.revision = try cursor.int64(span, tag)
                case 12: self.voters = try cursor.uint64(span, tag)
                case 13: try cursor.message(span, tag, appendingTo: &self.takeovers)
                case 14: self.shutOut = try cursor.bool(span, tag)
                case 15: self.sharedRevision = try cursor.int64(span, tag)
                case 16: self.lacksData = try cursor.bool(span, tag)
                case 17: self.holdsTakeover = try cursor.bool(span, tag)
                case 18: self.wantsAnswer = try cursor.bool(span, tag)
                case 19: self.hasHeardLeader = try cursor.bool(span, tag)
                case 20: try cursor.uint64s(span, tag, into: &self.members)
                case 21: try cursor.message(span, tag, appendingTo: &self.listed)
                case 22: self.blank = try cursor.bool(span, tag)
                case 23: self.lacksRoom = try cursor.bool(span, tag)
                case 24: self.fenced = try cursor.bool(span, tag)
                case 25: self.rewoundAt = try cursor.int64(span, tag)
                case 26: self.keys = try cursor.int64(span, tag)
                case 27: try cursor.message(span, tag, into: &self.descent)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.id)
            size &+= FieldSize.of(0x10, uint64: self.term)
            size &+= FieldSize.of(0x18, uint64: self.leader)
            size &+= FieldSize.of(0x20, int64: self.silenceMilliseconds)
            size &+= FieldSize.of(0x28, uint64: self.lastIndex)
            size &+= FieldSize.of(0x30, uint64: self.lastTerm)
            size &+= FieldSize.of(0x38, uint64: self.commitIndex)
            size &+= FieldSize.of(0x40, uint64: self.commitTerm)
            size &+= FieldSize.of(0x48, uint64: self.appliedIndex)
            size &+= FieldSize.of(0x50, uint64: self.appliedTerm)
            size &+= FieldSize.of(0x58, int64: self.revision)
            size &+= FieldSize.of(0x60, uint64: self.voters)
            for value in self.takeovers { size &+= FieldSize.of(0x6a, always: value) }
            size &+= FieldSize.of(0x70, bool: self.shutOut)
            size &+= FieldSize.of(0x78, int64: self.sharedRevision)
            size &+= FieldSize.of(0x80, bool: self.lacksData)
            size &+= FieldSize.of(0x88, bool: self.holdsTakeover)
            size &+= FieldSize.of(0x90, bool: self.wantsAnswer)
            size &+= FieldSize.of(0x98, bool: self.hasHeardLeader)
            size &+= FieldSize.of(0xa2, packed: self.members)
            for value in self.listed { size &+= FieldSize.of(0xaa, always: value) }
            size &+= FieldSize.of(0xb0, bool: self.blank)
            size &+= FieldSize.of(0xb8, bool: self.lacksRoom)
            size &+= FieldSize.of(0xc0, bool: self.fenced)
            size &+= FieldSize.of(0xc8, int64: self.rewoundAt)
            size &+= FieldSize.of(0xd0, int64: self.keys)
            size &+= FieldSize.of(0xda, message: self.descent)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.id)
            buffer.field(0x10, uint64: self.term)
            buffer.field(0x18, uint64: self.leader)
            buffer.field(0x20, int64: self.silenceMilliseconds)
            buffer.field(0x28, uint64: self.lastIndex)
            buffer.field(0x30, uint64: self.lastTerm)
            buffer.field(0x38, uint64: self.commitIndex)
            buffer.field(0x40, uint64: self.commitTerm)
            buffer.field(0x48, uint64: self.appliedIndex)
            buffer.field(0x50, uint64: self.appliedTerm)
            buffer.field(0x58, int64: self.revision)
            buffer.field(0x60, uint64: self.voters)
            for value in self.takeovers { buffer.field(0x6a, always: value) }
            buffer.field(0x70, bool: self.shutOut)
            buffer.field(0x78, int64: self.sharedRevision)
            buffer.field(0x80, bool: self.lacksData)
            buffer.field(0x88, bool: self.holdsTakeover)
            buffer.field(0x90, bool: self.wantsAnswer)
            buffer.field(0x98, bool: self.hasHeardLeader)
            buffer.field(0xa2, packed: self.members)
            for value in self.listed { buffer.field(0xaa, always: value) }
            buffer.field(0xb0, bool: self.blank)
            buffer.field(0xb8, bool: self.lacksRoom)
            buffer.field(0xc0, bool: self.fenced)
            buffer.field(0xc8, int64: self.rewoundAt)
            buffer.field(0xd0, int64: self.keys)
            buffer.field(0xda, message: self.descent)
        }
        package static let schema = MessageSchema("ID,term,leader,silence_milliseconds|silenceMilliseconds,last_index|lastIndex,last_term|lastTerm,commit_index|commitIndex,commit_term|commitTerm,applied_index|appliedIndex,applied_term|appliedTerm,revision,voters,takeovers,shut_out|shutOut,shared_revision|sharedRevision,lacks_data|lacksData,holds_takeover|holdsTakeover,wants_answer|wantsAnswer,has_heard_leader|hasHeardLeader,members,listed,blank,lacks_room|lacksRoom,fenced,rewound_at|rewoundAt,keys,descent", [MessageSchema.Field(1, .uint64), MessageSchema.Field(2, .uint64), MessageSchema.Field(3, .uint64), MessageSchema.Field(4, .int64), MessageSchema.Field(5, .uint64), MessageSchema.Field(6, .uint64), MessageSchema.Field(7, .uint64), MessageSchema.Field(8, .uint64), MessageSchema.Field(9, .uint64), MessageSchema.Field(10, .uint64), MessageSchema.Field(11, .int64), MessageSchema.Field(12, .uint64), MessageSchema.Field(13, .message(Sitepb.Takeover.self), .repeated), MessageSchema.Field(14, .bool), MessageSchema.Field(15, .int64), MessageSchema.Field(16, .bool), MessageSchema.Field(17, .bool), MessageSchema.Field(18, .bool), MessageSchema.Field(19, .bool), MessageSchema.Field(20, .uint64, .packed), MessageSchema.Field(21, .message(Etcdserverpb.Member.self), .repeated), MessageSchema.Field(22, .bool), MessageSchema.Field(23, .bool), MessageSchema.Field(24, .bool), MessageSchema.Field(25, .int64), MessageSchema.Field(26, .int64), MessageSchema.Field(27, .message(Sitepb.Descent.self), .explicit)])
    }
}

extension Sitepb {
    package struct Order: WireMessage {
        package var takeover: Sitepb.Takeover?
        package var term: UInt64 = 0
        package var newTerm: UInt64 = 0
        package var commitIndex: UInt64 = 0
        package var commitTerm: UInt64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.takeover)
                case 2: self.term = try cursor.uint64(span, tag)
                case 3: self.newTerm = try cursor.uint64(span, tag)
                case 4: self.commitIndex = try cursor.uint64(span, tag)
                case 5: self.commitTerm = try cursor.uint64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.takeover)
            size &+= FieldSize.of(0x10, uint64: self.term)
            size &+= FieldSize.of(0x18, uint64: self.newTerm)
            size &+= FieldSize.of(0x20, uint64: self.commitIndex)
            size &+= FieldSize.of(0x28, uint64: self.commitTerm)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.takeover)
            buffer.field(0x10, uint64: self.term)
            buffer.field(0x18, uint64: self.newTerm)
            buffer.field(0x20, uint64: self.commitIndex)
            buffer.field(0x28, uint64: self.commitTerm)
        }
        package static let schema = MessageSchema("takeover,term,new_term|newTerm,commit_index|commitIndex,commit_term|commitTerm", [MessageSchema.Field(1, .message(Sitepb.Takeover.self), .explicit), MessageSchema.Field(2, .uint64), MessageSchema.Field(3, .uint64), MessageSchema.Field(4, .uint64), MessageSchema.Field(5, .uint64)])
    }
}

extension Sitepb {
    package struct SiteRequest: WireMessage {
        package var user: String = ""
        package var password: String = ""
        package var site: String = ""
        package var dryRun: Bool = false
        package var force: Bool = false
        package var afterRevision: Int64 = 0
        package var member: UInt64 = 0
        package var directory: UInt64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.user = try cursor.string(span, tag)
                case 2: self.password = try cursor.string(span, tag)
                case 3: self.site = try cursor.string(span, tag)
                case 4: self.dryRun = try cursor.bool(span, tag)
                case 5: self.force = try cursor.bool(span, tag)
                case 6: self.afterRevision = try cursor.int64(span, tag)
                case 7: self.member = try cursor.uint64(span, tag)
                case 8: self.directory = try cursor.uint64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.user)
            size &+= FieldSize.of(0x12, string: self.password)
            size &+= FieldSize.of(0x1a, string: self.site)
            size &+= FieldSize.of(0x20, bool: self.dryRun)
            size &+= FieldSize.of(0x28, bool: self.force)
            size &+= FieldSize.of(0x30, int64: self.afterRevision)
            size &+= FieldSize.of(0x38, uint64: self.member)
            size &+= FieldSize.of(0x40, uint64: self.directory)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.user)
            buffer.field(0x12, string: self.password)
            buffer.field(0x1a, string: self.site)
            buffer.field(0x20, bool: self.dryRun)
            buffer.field(0x28, bool: self.force)
            buffer.field(0x30, int64: self.afterRevision)
            buffer.field(0x38, uint64: self.member)
            buffer.field(0x40, uint64: self.directory)
        }
        package static let schema = MessageSchema("user,password,site,dry_run|dryRun,force,after_revision|afterRevision,member,directory", [MessageSchema.Field(1, .string), MessageSchema.Field(2, .string), MessageSchema.Field(3, .string), MessageSchema.Field(4, .bool), MessageSchema.Field(5, .bool), MessageSchema.Field(6, .int64), MessageSchema.Field(7, .uint64), MessageSchema.Field(8, .uint64)])
    }
}

extension Sitepb {
    package struct SiteResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var text: String = ""
        package var done: Bool = false
        package var state: Sitepb.MemberState?
        package var members: [Etcdserverpb.Member] = []
        package var kvs: [Mvccpb.KeyValue] = []
        package var revision: Int64 = 0
        package var compactRevision: Int64 = 0
        package var fingerprint: UInt64 = 0
        package var rivals: [Sitepb.Rival] = []
        package var history: Sitepb.HistoryReport?
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.text = try cursor.string(span, tag)
                case 3: self.done = try cursor.bool(span, tag)
                case 4: try cursor.message(span, tag, into: &self.state)
                case 5: try cursor.message(span, tag, appendingTo: &self.members)
                case 6: try cursor.message(span, tag, appendingTo: &self.kvs)
                case 7: self.revision = try cursor.int64(span, tag)
                case 8: self.compactRevision = try cursor.int64(span, tag)
                case 9: self.fingerprint = try cursor.uint64(span, tag)
                case 10: try cursor.message(span, tag, appendingTo: &self.rivals)
                case 11: try cursor.message(span, tag, into: &self.history)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x12, string: self.text)
            size &+= FieldSize.of(0x18, bool: self.done)
            size &+= FieldSize.of(0x22, message: self.state)
            for value in self.members { size &+= FieldSize.of(0x2a, always: value) }
            for value in self.kvs { size &+= FieldSize.of(0x32, always: value) }
            size &+= FieldSize.of(0x38, int64: self.revision)
            size &+= FieldSize.of(0x40, int64: self.compactRevision)
            size &+= FieldSize.of(0x48, uint64: self.fingerprint)
            for value in self.rivals { size &+= FieldSize.of(0x52, always: value) }
            size &+= FieldSize.of(0x5a, message: self.history)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x12, string: self.text)
            buffer.field(0x18, bool: self.done)
            buffer.field(0x22, message: self.state)
            for value in self.members { buffer.field(0x2a, always: value) }
            for value in self.kvs { buffer.field(0x32, always: value) }
            buffer.field(0x38, int64: self.revision)
            buffer.field(0x40, int64: self.compactRevision)
            buffer.field(0x48, uint64: self.fingerprint)
            for value in self.rivals { buffer.field(0x52, always: value) }
            buffer.field(0x5a, message: self.history)
        }
        package static let schema = MessageSchema("header,text,done,state,members,kvs,revision,compact_revision|compactRevision,fingerprint,rivals,history", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .string), MessageSchema.Field(3, .bool), MessageSchema.Field(4, .message(Sitepb.MemberState.self), .explicit), MessageSchema.Field(5, .message(Etcdserverpb.Member.self), .repeated), MessageSchema.Field(6, .message(Mvccpb.KeyValue.self), .repeated), MessageSchema.Field(7, .int64), MessageSchema.Field(8, .int64), MessageSchema.Field(9, .uint64), MessageSchema.Field(10, .message(Sitepb.Rival.self), .repeated), MessageSchema.Field(11, .message(Sitepb.HistoryReport.self), .explicit)])
    }
}
