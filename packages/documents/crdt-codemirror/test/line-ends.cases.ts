// Positions and changes in texts with any line ends, compared with plain strings.
import { EditorState } from "@codemirror/state";
import { createText } from "@coterie/crdt";
import test from "ava";
import { difference, linesOf } from "../src/lines.ts";
import { Mirror } from "../src/mirror.ts";

function drawing() {
  let state = 1;
  const below = (bound) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % bound;
  };
  const words = (parts, max) => Array.from({ length: below(max) }, () => parts[below(parts.length)]).join("");
  return { below, words };
}

const stateWith = (separator) =>
  EditorState.create({ extensions: separator ? EditorState.lineSeparator.of(separator) : [] });

test("a mirror follows its text, and maps each position to the same character", async (t) => {
  const { below, words } = drawing();
  for (const separator of [undefined, "\n", "\r\n"])
    for (const ends of [["\n"], ["\r\n"], ["\r\n", "\n", "\r"]]) {
      // An editor shows any other line end as a character, which a string of lines cannot express.
      if (separator === "\r\n" && ends[0] !== "\r\n") continue;
      for (let round = 0; round < 12; round++) {
        const text = createText({ replica: "a" });
        text.insert(0, words(["a", "b", ends[round % ends.length]], 12));
        const mirror = new Mirror(text, stateWith(separator));
        text.onChange(({ steps }) => mirror.applySteps(steps));
        for (let step = 0; step < 6; step++) {
          if (below(4) > 0) await Promise.resolve();
          text.transact(() => {
            for (let count = 1 + below(3); count > 0; count--) {
              const at = below(text.length + 1);
              text.remove(at, Math.min(below(2), text.length - at));
              text.insert(at, words(["c", ...ends], 3));
            }
          });
          const unit = separator === "\n" ? /./gs : /\r\n|./gs;
          const units = [...String(text).matchAll(unit)];
          const shown = units.map(([one]) => (one === "\r\n" || (one === "\r" && !separator) ? "\n" : one));
          const indexes = [...units.map(({ index }) => index), text.length];
          t.deepEqual(
            [
              String(mirror.lines),
              indexes.map((_, place) => mirror.indexOf(place)),
              indexes.map((index) => mirror.placeOf(index)),
            ],
            [shown.join(""), indexes, [...indexes.keys()]],
          );
        }
      }
    }
});

test("a mirror notices a missed change at the place of an edit, and a new line separator", async (t) => {
  const text = createText({ replica: "a" });
  text.insert(0, `one\r\n${"-".repeat(99)}two`);
  const mirror = new Mirror(text, stateWith());
  for (const [change, separator, places] of [
    [() => text.update(String(text).replace("two", "TWO")), undefined, [0, 100]],
    [() => text.insert(text.length, "!"), undefined, []],
    [() => {}, "\n", []],
  ]) {
    await Promise.resolve();
    change();
    mirror.verify(stateWith(separator), places);
    t.is(String(mirror.lines), separator ? String(text) : String(text).replace("\r", ""));
  }
  text.insert(0, "\n");
  mirror.verify(stateWith("\r\n"));
  t.is(mirror.toText("a\nb"), "a\r\nb");
});

test("a difference leads to the wanted lines, and splits no emoji", (t) => {
  const { words } = drawing();
  for (let round = 0; round < 300; round++) {
    const [before, after] = [0, 1].map(() => words(["a", "\n", "😀", "😁", "🈀"], 5));
    const changes = difference(linesOf(before), linesOf(after));
    const pieces = [];
    changes.iterChanges((from, to, _, __, inserted) =>
      pieces.push(before.slice(0, from), before.slice(to), String(inserted)),
    );
    t.deepEqual(
      [String(changes.apply(linesOf(before))), pieces.every((one) => one.isWellFormed())],
      [after, true],
    );
  }
});
