// Splits one line of JSON or YAML into pieces to colour. Joined, the pieces are always the line.

/** @typedef {[kind: ""|"name"|"string"|"literal"|"comment", text: string]} Piece */

/** Longer lines stay plain, which bounds the work of the patterns. */
const LINE_MAX = 2000;
const JSON_PIECE = /("(?:[^"\\]|\\.)*")(?=:)|("(?:[^"\\]|\\.)*")|([\w.+-]+)|[^"\w.+-]+|"/gs;
const YAML_NAME = /^( *(?:- +)*)("(?:[^"\\]|\\.)*"|'[^']*'|[^\s"'#[{][^:#]*)(:)(?= |$)/;
const YAML_LITERAL = /^(?:[-+]?\.?\d[\d_]*(?:\.\d*)?(?:e[-+]?\d+)?|0x[\da-f]+|true|false|null|~)$/i;
/** What the server writes in the place of a secret. */
const MASK = /^\(hidden(?:, \d+ bytes)?\)$/;

/** @type {(line: string) => Piece[]} */
export const plainPieces = (line) => [["", line]];

/** @type {(line: string) => Piece[]} */
export function jsonPieces(line) {
  if (line.length > LINE_MAX) return plainPieces(line);
  return [...line.matchAll(JSON_PIECE)].map(([text, name, string, literal]) => [name ? "name" : string ? "string" : literal ? "literal" : "", text]);
}

/** @type {(line: string) => Piece[]} */
export function yamlPieces(line) {
  if (line.length > LINE_MAX) return plainPieces(line);
  const [head, indent, name = "", colon = ""] = YAML_NAME.exec(line) ?? /^( *(?:- +)*)/.exec(line);
  const [, space, value, comment] = /^( *)((?:"(?:[^"\\]|\\.)*"|'[^']*')?.*?)((?:^|(?<= ))#.*|)$/s.exec(line.slice(head.length));
  const kind = MASK.test(value) ? "comment" : YAML_LITERAL.test(value.trim()) ? "literal"
    : /^(?:---|[|>]\d?[-+]?|\{\}|\[\])$/.test(value.trim()) ? "" : "string";
  return [["", indent], ["name", name], ["", colon + space], [kind, value], ["comment", comment]].filter(([, text]) => text);
}

/** A guess, from the first lines: at least two of them have a name, and most have a name or a dash. @param {string} text */
export function looksLikeYAML(text) {
  const lines = text.slice(0, LINE_MAX).split(/\r?\n/).filter((line) => /^\s*[^\s#]/.test(line));
  const named = lines.filter((line) => YAML_NAME.test(line)).length;
  return named >= 2 && lines.filter((line) => YAML_NAME.test(line) || /^ *-/.test(line)).length > lines.length / 2;
}
