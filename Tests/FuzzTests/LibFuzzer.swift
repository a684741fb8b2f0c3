import EtcdBase
import EtcdSystem

// The two functions that libFuzzer's `main` calls. Only `.ci/fuzz.sh` builds this file, and no tests with it.

private let target: FuzzTarget = {
    guard let target = FuzzTarget.all.first(where: { $0.name == environment("TARGET") }) else {
        fatalError("set TARGET to one of \(FuzzTarget.all.map(\.name).joined(separator: ", "))")
    }
    return target
}()

/// Writes one byte after the memory of a buffer. `.ci/fuzz.sh` checks that AddressSanitizer reports it.
private func overrunBuffer() {
    var buffer = ByteBuffer(capacity: 64)
    unsafe buffer.appendUninitialized(buffer.capacity) { room in
        unsafe room.baseAddress?.storeBytes(of: 1, toByteOffset: room.count, as: UInt8.self)
        return 0
    }
}

/// Writes the seeds into the folder `SEEDS`, and the words beside it.
@_cdecl("LLVMFuzzerInitialize")
func prepare(_ count: UnsafeMutablePointer<CInt>, _ arguments: UnsafeMutablePointer<UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>>) -> CInt {
    if environment("PLANTED_OVERRUN") != nil { overrunBuffer() }
    guard let folder = environment("SEEDS") else { return 0 }
    do throws(FileError) {
        for (number, seed) in target.seeds().enumerated() { try Files.replace("\(folder)/seed-\(number)", with: Bytes(seed)) }
        let lines = target.words.map { word in
            "\"" + word.utf8.map { "\\x" + ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() + "\"\n"
        }
        try Files.replace("\(folder).words", with: Bytes(lines.joined()))
    } catch { fatalError("\(error)") }
    return 0
}

@_cdecl("LLVMFuzzerTestOneInput")
func test(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let input = unsafe [UInt8](UnsafeBufferPointer(start: start, count: count))
    do throws(Finding) {
        try target.check(input)
        // Long inputs are dear, so that only a few are made.
        if CRC32C.checksum(input.rawSpan) & 4095 == 0 { try target.checkTime(input) }
    } catch { fatalError("\(target.name): \(error)") }
    return 0
}
