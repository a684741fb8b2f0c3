// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase
import EtcdWireCore

extension Etcdserverpb {
    @frozen @usableFromInline
    package struct AlarmType: OpenEnum {
        @usableFromInline package var rawValue: Int32
        @inlinable package init(rawValue: Int32) { self.rawValue = rawValue }
        @inlinable package init() { self.init(rawValue: 0) }
        @inlinable package static var none: AlarmType { AlarmType(rawValue: 0) }
        @inlinable package static var nospace: AlarmType { AlarmType(rawValue: 1) }
        @inlinable package static var corrupt: AlarmType { AlarmType(rawValue: 2) }
        @usableFromInline package static var names: StaticString { "NONE=0,NOSPACE=1,CORRUPT=2" }
    }
}

extension Etcdserverpb {
    package struct AlarmMember: WireMessage {
        package var memberID: UInt64 = 0
        package var alarm: Etcdserverpb.AlarmType = Etcdserverpb.AlarmType()
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.memberID = try cursor.uint64(span, tag)
                case 2: self.alarm = try cursor.enumeration(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.memberID)
            size &+= FieldSize.of(0x10, enumeration: self.alarm)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.memberID)
            buffer.field(0x10, enumeration: self.alarm)
        }
        package static let schema = MessageSchema("memberID,alarm", [MessageSchema.Field(1, .uint64), MessageSchema.Field(2, .enumeration(names: Etcdserverpb.AlarmType.names))])
    }
}

extension Etcdserverpb {
    @usableFromInline
    package struct AlarmRequest: WireMessage {
        package var action: Etcdserverpb.AlarmRequest.AlarmAction = Etcdserverpb.AlarmRequest.AlarmAction()
        package var memberID: UInt64 = 0
        package var alarm: Etcdserverpb.AlarmType = Etcdserverpb.AlarmType()
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.action = try cursor.enumeration(span, tag)
                case 2: self.memberID = try cursor.uint64(span, tag)
                case 3: self.alarm = try cursor.enumeration(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, enumeration: self.action)
            size &+= FieldSize.of(0x10, uint64: self.memberID)
            size &+= FieldSize.of(0x18, enumeration: self.alarm)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, enumeration: self.action)
            buffer.field(0x10, uint64: self.memberID)
            buffer.field(0x18, enumeration: self.alarm)
        }
        package static let schema = MessageSchema("action,memberID,alarm", [MessageSchema.Field(1, .enumeration(names: Etcdserverpb.AlarmRequest.AlarmAction.names)), MessageSchema.Field(2, .uint64), MessageSchema.Field(3, .enumeration(names: Etcdserverpb.AlarmType.names))])
    }
}

extension Etcdserverpb.AlarmRequest {
    @frozen @usableFromInline
    package struct AlarmAction: OpenEnum {
        @usableFromInline package var rawValue: Int32
        @inlinable package init(rawValue: Int32) { self.rawValue = rawValue }
        @inlinable package init() { self.init(rawValue: 0) }
        @inlinable package static var get: AlarmAction { AlarmAction(rawValue: 0) }
        @inlinable package static var activate: AlarmAction { AlarmAction(rawValue: 1) }
        @inlinable package static var deactivate: AlarmAction { AlarmAction(rawValue: 2) }
        @usableFromInline package static var names: StaticString { "GET=0,ACTIVATE=1,DEACTIVATE=2" }
    }
}

extension Etcdserverpb {
    package struct AlarmResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var alarms: [Etcdserverpb.AlarmMember] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: try cursor.message(span, tag, appendingTo: &self.alarms)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            for value in self.alarms { size &+= FieldSize.of(0x12, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            for value in self.alarms { buffer.field(0x12, always: value) }
        }
        package static let schema = MessageSchema("header,alarms", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .message(Etcdserverpb.AlarmMember.self), .repeated)])
    }
}

extension Etcdserverpb {
    package struct StatusRequest: WireMessage {
        package var backup: Etcdserverpb.BackupReport?
        package var wantsBackups: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1001: try cursor.message(span, tag, into: &self.backup)
                case 1002: self.wantsBackups = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x1f4a, message: self.backup)
            size &+= FieldSize.of(0x1f50, bool: self.wantsBackups)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x1f4a, message: self.backup)
            buffer.field(0x1f50, bool: self.wantsBackups)
        }
        package static let schema = MessageSchema("backup,wantsBackups", [MessageSchema.Field(1001, .message(Etcdserverpb.BackupReport.self), .explicit), MessageSchema.Field(1002, .bool)])
    }
}

extension Etcdserverpb {
    package struct BackupReport: WireMessage {
        package var place: String = ""
        package var newestAt: Int64 = 0
        package var newestRevision: Int64 = 0
        package var failedAt: Int64 = 0
        package var failure: String = ""
        package var failing: Bool = false
        package var ageSeconds: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.place = try cursor.string(span, tag)
                case 2: self.newestAt = try cursor.int64(span, tag)
                case 3: self.newestRevision = try cursor.int64(span, tag)
                case 4: self.failedAt = try cursor.int64(span, tag)
                case 5: self.failure = try cursor.string(span, tag)
                case 6: self.failing = try cursor.bool(span, tag)
                case 7: self.ageSeconds = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.place)
            size &+= FieldSize.of(0x10, int64: self.newestAt)
            size &+= FieldSize.of(0x18, int64: self.newestRevision)
            size &+= FieldSize.of(0x20, int64: self.failedAt)
            size &+= FieldSize.of(0x2a, string: self.failure)
            size &+= FieldSize.of(0x30, bool: self.failing)
            size &+= FieldSize.of(0x38, int64: self.ageSeconds)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.place)
            buffer.field(0x10, int64: self.newestAt)
            buffer.field(0x18, int64: self.newestRevision)
            buffer.field(0x20, int64: self.failedAt)
            buffer.field(0x2a, string: self.failure)
            buffer.field(0x30, bool: self.failing)
            buffer.field(0x38, int64: self.ageSeconds)
        }
        package static let schema = MessageSchema("place,newestAt,newestRevision,failedAt,failure,failing,ageSeconds", [MessageSchema.Field(1, .string), MessageSchema.Field(2, .int64), MessageSchema.Field(3, .int64), MessageSchema.Field(4, .int64), MessageSchema.Field(5, .string), MessageSchema.Field(6, .bool), MessageSchema.Field(7, .int64)])
    }
}

extension Etcdserverpb {
    package struct StatusResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var version: String = ""
        package var dbSize: Int64 = 0
        package var leader: UInt64 = 0
        package var raftIndex: UInt64 = 0
        package var raftTerm: UInt64 = 0
        package var raftAppliedIndex: UInt64 = 0
        package var errors: [String] = []
        package var dbSizeInUse: Int64 = 0
        package var isLearner: Bool = false
        package var storageVersion: String = ""
        package var dbSizeQuota: Int64 = 0
        package var downgradeInfo: Etcdserverpb.DowngradeInfo?
        package var standbys: [Etcdserverpb.Standby] = []
        package var lineage: Etcdserverpb.Lineage?
        package var rollback: String = ""
        package var backups: [Etcdserverpb.BackupReport] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.version = try cursor.string(span, tag)
                case 3: self.dbSize = try cursor.int64(span, tag)
                case 4: self.leader = try cursor.uint64(span, tag)
                case 5: self.raftIndex = try cursor.uint64(span, tag)
                case 6: self.raftTerm = try cursor.uint64(span, tag)
                case 7: self.raftAppliedIndex = try cursor.uint64(span, tag)
                case 8: self.errors.append(try cursor.string(span, tag))
                case 9: self.dbSizeInUse = try cursor.int64(span, tag)
                case 10: self.isLearner = try cursor.bool(span, tag)
                case 11: self.storageVersion = try cursor.string(span, tag)
                case 12: self.dbSizeQuota = try cursor.int64(span, tag)
                case 13: try cursor.message(span, tag, into: &self.downgradeInfo)
                case 1001: try cursor.message(span, tag, appendingTo: &self.standbys)
                case 1002: try cursor.message(span, tag, into: &self.lineage)
                case 1003: self.rollback = try cursor.string(span, tag)
                case 1004: try cursor.message(span, tag, appendingTo: &self.backups)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x12, string: self.version)
            size &+= FieldSize.of(0x18, int64: self.dbSize)
            size &+= FieldSize.of(0x20, uint64: self.leader)
            size &+= FieldSize.of(0x28, uint64: self.raftIndex)
            size &+= FieldSize.of(0x30, uint64: self.raftTerm)
            size &+= FieldSize.of(0x38, uint64: self.raftAppliedIndex)
            for value in self.errors { size &+= FieldSize.of(0x42, always: value) }
            size &+= FieldSize.of(0x48, int64: self.dbSizeInUse)
            size &+= FieldSize.of(0x50, bool: self.isLearner)
            size &+= FieldSize.of(0x5a, string: self.storageVersion)
            size &+= FieldSize.of(0x60, int64: self.dbSizeQuota)
            size &+= FieldSize.of(0x6a, message: self.downgradeInfo)
            for value in self.standbys { size &+= FieldSize.of(0x1f4a, always: value) }
            size &+= FieldSize.of(0x1f52, message: self.lineage)
            size &+= FieldSize.of(0x1f5a, string: self.rollback)
            for value in self.backups { size &+= FieldSize.of(0x1f62, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x12, string: self.version)
            buffer.field(0x18, int64: self.dbSize)
            buffer.field(0x20, uint64: self.leader)
            buffer.field(0x28, uint64: self.raftIndex)
            buffer.field(0x30, uint64: self.raftTerm)
            buffer.field(0x38, uint64: self.raftAppliedIndex)
            for value in self.errors { buffer.field(0x42, always: value) }
            buffer.field(0x48, int64: self.dbSizeInUse)
            buffer.field(0x50, bool: self.isLearner)
            buffer.field(0x5a, string: self.storageVersion)
            buffer.field(0x60, int64: self.dbSizeQuota)
            buffer.field(0x6a, message: self.downgradeInfo)
            for value in self.standbys { buffer.field(0x1f4a, always: value) }
            buffer.field(0x1f52, message: self.lineage)
            buffer.field(0x1f5a, string: self.rollback)
            for value in self.backups { buffer.field(0x1f62, always: value) }
        }
        package static let schema = MessageSchema("header,version,dbSize,leader,raftIndex,raftTerm,raftAppliedIndex,errors,dbSizeInUse,isLearner,storageVersion,dbSizeQuota,downgradeInfo,standbys,lineage,rollback,backups", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .string), MessageSchema.Field(3, .int64), MessageSchema.Field(4, .uint64), MessageSchema.Field(5, .uint64), MessageSchema.Field(6, .uint64), MessageSchema.Field(7, .uint64), MessageSchema.Field(8, .string, .repeated), MessageSchema.Field(9, .int64), MessageSchema.Field(10, .bool), MessageSchema.Field(11, .string), MessageSchema.Field(12, .int64), MessageSchema.Field(13, .message(Etcdserverpb.DowngradeInfo.self), .explicit), MessageSchema.Field(1001, .message(Etcdserverpb.Standby.self), .repeated), MessageSchema.Field(1002, .message(Etcdserverpb.Lineage.self), .explicit), MessageSchema.Field(1003, .string), MessageSchema.Field(1004, .message(Etcdserverpb.BackupReport.self), .repeated)])
    }
}

extension Etcdserverpb {
    package struct Lineage: WireMessage {
        package var origin: UInt64 = 0
        package var beganAt: Int64 = 0
        package var takeoverRevision: Int64 = 0
        package var takenOverAt: Int64 = 0
        package var ancestors: [UInt64] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.origin = try cursor.uint64(span, tag)
                case 2: self.beganAt = try cursor.int64(span, tag)
                case 3: self.takeoverRevision = try cursor.int64(span, tag)
                case 4: self.takenOverAt = try cursor.int64(span, tag)
                case 5: try cursor.uint64s(span, tag, into: &self.ancestors)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.origin)
            size &+= FieldSize.of(0x10, int64: self.beganAt)
            size &+= FieldSize.of(0x18, int64: self.takeoverRevision)
            size &+= FieldSize.of(0x20, int64: self.takenOverAt)
            size &+= FieldSize.of(0x2a, packed: self.ancestors)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.origin)
            buffer.field(0x10, int64: self.beganAt)
            buffer.field(0x18, int64: self.takeoverRevision)
            buffer.field(0x20, int64: self.takenOverAt)
            buffer.field(0x2a, packed: self.ancestors)
        }
        package static let schema = MessageSchema("origin,beganAt,takeoverRevision,takenOverAt,ancestors", [MessageSchema.Field(1, .uint64), MessageSchema.Field(2, .int64), MessageSchema.Field(3, .int64), MessageSchema.Field(4, .int64), MessageSchema.Field(5, .uint64, .packed)])
    }
}

extension Etcdserverpb {
    package struct Standby: WireMessage {
        package var id: UInt64 = 0
        package var known: Bool = false
        package var revisions: Int64 = 0
        package var milliseconds: Int64 = 0
        package var silent: Bool = false
        package var shutOut: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.id = try cursor.uint64(span, tag)
                case 2: self.known = try cursor.bool(span, tag)
                case 3: self.revisions = try cursor.int64(span, tag)
                case 4: self.milliseconds = try cursor.int64(span, tag)
                case 5: self.silent = try cursor.bool(span, tag)
                case 6: self.shutOut = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.id)
            size &+= FieldSize.of(0x10, bool: self.known)
            size &+= FieldSize.of(0x18, int64: self.revisions)
            size &+= FieldSize.of(0x20, int64: self.milliseconds)
            size &+= FieldSize.of(0x28, bool: self.silent)
            size &+= FieldSize.of(0x30, bool: self.shutOut)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.id)
            buffer.field(0x10, bool: self.known)
            buffer.field(0x18, int64: self.revisions)
            buffer.field(0x20, int64: self.milliseconds)
            buffer.field(0x28, bool: self.silent)
            buffer.field(0x30, bool: self.shutOut)
        }
        package static let schema = MessageSchema("ID,known,revisions,milliseconds,silent,shutOut", [MessageSchema.Field(1, .uint64), MessageSchema.Field(2, .bool), MessageSchema.Field(3, .int64), MessageSchema.Field(4, .int64), MessageSchema.Field(5, .bool), MessageSchema.Field(6, .bool)])
    }
}

extension Etcdserverpb {
    package struct DefragmentRequest: FieldlessMessage {
        package init() {}
    }
}

extension Etcdserverpb {
    package struct DefragmentResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct HashKVRequest: WireMessage {
        package var revision: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.revision = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, int64: self.revision)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, int64: self.revision)
        }
        package static let schema = MessageSchema("revision", [MessageSchema.Field(1, .int64)])
    }
}

extension Etcdserverpb {
    package struct HashKVResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var hash: UInt32 = 0
        package var compactRevision: Int64 = 0
        package var hashRevision: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.hash = try cursor.uint32(span, tag)
                case 3: self.compactRevision = try cursor.int64(span, tag)
                case 4: self.hashRevision = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x10, uint32: self.hash)
            size &+= FieldSize.of(0x18, int64: self.compactRevision)
            size &+= FieldSize.of(0x20, int64: self.hashRevision)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x10, uint32: self.hash)
            buffer.field(0x18, int64: self.compactRevision)
            buffer.field(0x20, int64: self.hashRevision)
        }
        package static let schema = MessageSchema("header,hash,compact_revision|compactRevision,hash_revision|hashRevision", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .uint32), MessageSchema.Field(3, .int64), MessageSchema.Field(4, .int64)])
    }
}

extension Etcdserverpb {
    package struct HashRequest: FieldlessMessage {
        package init() {}
    }
}

extension Etcdserverpb {
    package struct HashResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var hash: UInt32 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.hash = try cursor.uint32(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x10, uint32: self.hash)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x10, uint32: self.hash)
        }
        package static let schema = MessageSchema("header,hash", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .uint32)])
    }
}

extension Etcdserverpb {
    package struct SnapshotRequest: FieldlessMessage {
        package init() {}
    }
}

extension Etcdserverpb {
    package struct SnapshotResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var remainingBytes: UInt64 = 0
        package var blob: [UInt8] = []
        package var version: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.remainingBytes = try cursor.uint64(span, tag)
                case 3: self.blob = try cursor.bytes(span, tag)
                case 4: self.version = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x10, uint64: self.remainingBytes)
            size &+= FieldSize.of(0x1a, bytes: self.blob)
            size &+= FieldSize.of(0x22, string: self.version)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x10, uint64: self.remainingBytes)
            buffer.field(0x1a, bytes: self.blob)
            buffer.field(0x22, string: self.version)
        }
        package static let schema = MessageSchema("header,remaining_bytes|remainingBytes,blob,version", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .uint64), MessageSchema.Field(3, .bytes), MessageSchema.Field(4, .string)])
    }
}

extension Etcdserverpb {
    package struct MoveLeaderRequest: WireMessage {
        package var targetID: UInt64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.targetID = try cursor.uint64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.targetID)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.targetID)
        }
        package static let schema = MessageSchema("targetID", [MessageSchema.Field(1, .uint64)])
    }
}

extension Etcdserverpb {
    package struct MoveLeaderResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct DowngradeInfo: WireMessage {
        package var enabled: Bool = false
        package var targetVersion: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.enabled = try cursor.bool(span, tag)
                case 2: self.targetVersion = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, bool: self.enabled)
            size &+= FieldSize.of(0x12, string: self.targetVersion)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, bool: self.enabled)
            buffer.field(0x12, string: self.targetVersion)
        }
        package static let schema = MessageSchema("enabled,targetVersion", [MessageSchema.Field(1, .bool), MessageSchema.Field(2, .string)])
    }
}

extension Etcdserverpb {
    @usableFromInline
    package struct DowngradeRequest: WireMessage {
        package var action: Etcdserverpb.DowngradeRequest.DowngradeAction = Etcdserverpb.DowngradeRequest.DowngradeAction()
        package var version: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.action = try cursor.enumeration(span, tag)
                case 2: self.version = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, enumeration: self.action)
            size &+= FieldSize.of(0x12, string: self.version)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, enumeration: self.action)
            buffer.field(0x12, string: self.version)
        }
        package static let schema = MessageSchema("action,version", [MessageSchema.Field(1, .enumeration(names: Etcdserverpb.DowngradeRequest.DowngradeAction.names)), MessageSchema.Field(2, .string)])
    }
}

extension Etcdserverpb.DowngradeRequest {
    @frozen @usableFromInline
    package struct DowngradeAction: OpenEnum {
        @usableFromInline package var rawValue: Int32
        @inlinable package init(rawValue: Int32) { self.rawValue = rawValue }
        @inlinable package init() { self.init(rawValue: 0) }
        @inlinable package static var validate: DowngradeAction { DowngradeAction(rawValue: 0) }
        @inlinable package static var enable: DowngradeAction { DowngradeAction(rawValue: 1) }
        @inlinable package static var cancel: DowngradeAction { DowngradeAction(rawValue: 2) }
        @usableFromInline package static var names: StaticString { "VALIDATE=0,ENABLE=1,CANCEL=2" }
    }
}

extension Etcdserverpb {
    package struct DowngradeResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var version: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.version = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x12, string: self.version)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x12, string: self.version)
        }
        package static let schema = MessageSchema("header,version", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .string)])
    }
}
