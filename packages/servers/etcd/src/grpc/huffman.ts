// The Huffman code of RFC 7541, appendix B. The code is canonical, so the code lengths define it: `a` means 5 bits, and `z`
// means 30 bits. The last symbol is the end of the string.
const lengths: string =
  "isxxxxxxxtzxxzxxxxxxxxzxxxxxxxxxbffhibdgffdgdbbbaaabbbbbbbcdkbhfibccccccccccccccccccccccdcdioijbkabababbbaccbbbabcbaabccccckgj" +
  "ixprpprrrsrssssststtrstssssqrsrsstrqprrssqsrrtqrssqqrqsrssprrrsrrsvvporsruvvvwwvtuoqvwwvwtqqvvxwwwptpqrqqsrruuttvsvwvvwwwwwxwwwwwvz";

const shortest = 5;
const longest = 30;
const endOfString = 256;

interface Level {
  /** The first code of this length. */
  readonly first: number;
  readonly symbols: readonly number[];
}

const levels: readonly Level[] = (() => {
  const found: Level[] = [];
  let code = 0;
  for (let bits = shortest; bits <= longest; bits++) {
    const letter = String.fromCharCode("a".charCodeAt(0) + bits - shortest);
    const symbols = Array.from(lengths, (one, symbol) => (one === letter ? symbol : -1)).filter(
      (symbol) => symbol >= 0,
    );
    found.push({ first: code, symbols });
    code = (code + symbols.length) * 2;
  }
  return found;
})();

/** Throws `RangeError` for an invalid code. */
export function unpackHuffman(bytes: Uint8Array): string {
  let text = "";
  let code = 0;
  let bits = 0;
  for (const byte of bytes)
    for (let mask = 0x80; mask > 0; mask >>= 1) {
      code = code * 2 + (byte & mask ? 1 : 0);
      bits++;
      if (bits < shortest) continue;
      const { first, symbols } = levels[bits - shortest]!;
      const symbol = symbols[code - first];
      if (symbol === undefined) {
        if (bits === longest) throw new RangeError("an invalid Huffman code");
        continue;
      }
      if (symbol === endOfString) throw new RangeError("an end of the string within a header");
      text += String.fromCharCode(symbol);
      code = 0;
      bits = 0;
    }
  // The unused bits of the last byte must be ones.
  if (bits > 7 || code !== 2 ** bits - 1) throw new RangeError("an invalid Huffman code");
  return text;
}
