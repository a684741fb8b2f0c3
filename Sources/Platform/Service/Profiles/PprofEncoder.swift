import CStacks
import CommandLine
import EtcdBase
import EtcdSystem
import EtcdWire

/// Writes stacks in the format of `go tool pprof` (proto/profile.proto in google/pprof). The profile includes the function names, so the tool
/// needs no executable.
struct PprofEncoder: ~Copyable {
    /// A quantity that the profile measures, and how much of it one sample stands for.
    struct Measure {
        let name: String
        let unit: String
        var perSample: Int64 = 1
    }

    /// The fields of the message `Profile`.
    private enum Field: UInt32 {
        case sampleType = 1
        case sample, mapping, location, function, stringTable
        case time = 9
        case duration, periodType, period, comment
    }

    private static let mappingID: UInt64 = 1

    private var out: ByteBuffer = .init()
    private var stringIndexes: [String: UInt64] = [:]
    private var functionIDs: [String: UInt64] = [:]
    private var locationIDs: [UInt: UInt64] = [:]

    /// Returns the compressed profile. pprof shows the last of `measures` by default.
    static func encode(_ counts: [ThreadStack: Int64], measures: [Measure], duration: Interval) -> [UInt8] {
        var encoder = PprofEncoder()
        encoder.addHeader(measures, duration: duration)
        for (stack, count) in counts { encoder.addSample(stack, values: measures.map { UInt64($0.perSample * count) }) }
        return Deflate.gzip.compress(encoder.out.span.array)
    }

    private mutating func addHeader(_ measures: [Measure], duration: Interval) {
        // The format requires the empty string at index 0.
        _ = index(of: "")
        for measure in measures { add(.sampleType, valueType(measure)) }
        if let last = measures.last {
            add(.periodType, valueType(last))
            add(.period, number: UInt64(last.perSample))
        }
        add(.time, number: UInt64(clamping: Clock.wallNanoseconds - duration.nanoseconds))
        add(.duration, number: UInt64(duration.nanoseconds))
        add(.comment, number: index(of: "\(Release.name) \(Release.version), commit \(Release.commit)"))
        let buildID: UInt64 = index(of: unsafe String(cString: stacks_build_id()))
        // The fields are id, memory_limit, filename, build_id and has_functions.
        add(.mapping, Self.message([1: Self.mappingID, 3: .max, 5: index(of: Release.name), 6: buildID, 7: 1]))
    }

    private mutating func valueType(_ measure: Measure) -> [UInt8] { Self.message([1: index(of: measure.name), 2: index(of: measure.unit)]) }

    private mutating func addSample(_ stack: ThreadStack, values: [UInt64]) {
        let locations: [UInt64] = stack.addresses.map { locationID(at: $0) }
        let label: [UInt8] = Self.message([1: index(of: "thread"), 2: index(of: stack.threadName)])
        var sample = ByteBuffer()
        sample.field(Self.bytesTag(1), packed: locations)
        sample.field(Self.bytesTag(2), packed: values)
        sample.field(Self.bytesTag(3), always: label)
        add(.sample, sample.span.array)
    }

    private mutating func locationID(at address: UInt) -> UInt64 {
        if let id = locationIDs[address] { return id }
        let id = UInt64(locationIDs.count + 1)
        locationIDs[address] = id
        let name: String? = ThreadStack.functionName(at: address)
        // If the stack could not be followed, an address without a name may be data.
        let shownAddress: UInt64 = name == nil ? 0 : UInt64(address)
        let line: [UInt8] = Self.message([1: functionID(of: name ?? "(unknown)")])
        var location = ByteBuffer()
        location.append(Self.message([1: id, 2: Self.mappingID, 3: shownAddress]))
        location.field(Self.bytesTag(4), always: line)
        add(.location, location.span.array)
        return id
    }

    private mutating func functionID(of name: String) -> UInt64 {
        if let id = functionIDs[name] { return id }
        let id = UInt64(functionIDs.count + 1)
        functionIDs[name] = id
        add(.function, Self.message([1: id, 2: index(of: name)]))
        return id
    }

    private mutating func index(of text: String) -> UInt64 {
        if let index = stringIndexes[text] { return index }
        let index = UInt64(stringIndexes.count)
        stringIndexes[text] = index
        add(.stringTable, Array(text.utf8))
        return index
    }

    private mutating func add(_ field: Field, _ bytes: [UInt8]) { out.field(Self.bytesTag(field.rawValue), always: bytes) }

    private mutating func add(_ field: Field, number: UInt64) { out.append(Self.message([field.rawValue: number])) }

    private static func bytesTag(_ field: UInt32) -> UInt32 { field << 3 | 2 }

    /// Encodes a message whose fields are all integers.
    private static func message(_ fields: KeyValuePairs<UInt32, UInt64>) -> [UInt8] {
        var message = ByteBuffer()
        for (field, value) in fields { message.field(field << 3, uint64: value) }
        return message.span.array
    }
}
