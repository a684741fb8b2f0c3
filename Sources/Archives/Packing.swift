/// How a backup is stored: compressed, encrypted, both or neither.
package struct Packing: Sendable {}
