import EtcdBase
import EtcdSystem

/// Replaces a text wherever a file has it, in place: as if the disk returned something else than was written, also to those who have the
/// file open. Requires texts of the same length.
package func damage(_ path: String, replacing text: String, by other: String) throws {
    precondition(text.utf8.count == other.utf8.count)
    let file = try Files.read(path).array
    let (text, other) = (Array(text.utf8), Array(other.utf8))
    let places = file.indices.dropLast(text.count).filter { file[$0] == text[0] && file[$0..<$0 + text.count].elementsEqual(text) }
    if places.isEmpty { throw FileError("find the text to damage in", path, code: 0) }
    let descriptor = try FileDescriptor(path, .write)
    for place in places { try descriptor.write(other.rawSpan, at: place) }
}
