import { createRichText } from "@coterie/crdt";
import { type Random, seededRandom } from "@coterie/host";
import { depth } from "@coterie/test-support";
import test from "ava";
import type { Node } from "prosemirror-model";
import { Plugin, Selection, type Transaction } from "prosemirror-state";
import { Step } from "prosemirror-transform";
import { fromText } from "../../src/editor-binding.ts";
import { assign, documentOf, marksFor, undo } from "../../src/index.ts";
import { commands, type Editor, schema } from "../support/editor.ts";
import { documentWith, linesIn, team } from "../support/team.ts";

const seeds = Number(process.env.SEEDS ?? depth(8));

/** Each letter is typed only once, so the tests can follow it. */
const letterOf = (number: number): string => String.fromCharCode(0x4e00 + number);

/** Returns the position before each letter. */
function lettersIn(document: Node): Map<string, number> {
  const places = new Map<string, number>();
  document.descendants(({ text = "" }, pos) => {
    for (const [at, letter] of [...text].entries()) if (letter >= letterOf(0)) places.set(letter, pos + at);
  });
  return places;
}

/** Returns the letter that a caret is attached to, with the caret's side. */
function anchorOf({ state: { selection, doc } }: Editor): [letter: string, offset: number] {
  const { head, $head } = selection;
  return $head.parentOffset > 0 ? [doc.textBetween(head - 1, head), 1] : [doc.textBetween(head, head + 1), 0];
}

function select(editor: Editor, random: Random): void {
  const from = random.between(0, editor.state.doc.content.size);
  editor.select(from, random.float() < 0.7 ? from : from + random.between(0, 8));
}

/** Runs up to four random edits as one transaction. */
function edit(editor: Editor, random: Random, nextLetter: () => string): void {
  const all = editor.state.tr;
  let state = editor.state.reconfigure({ plugins: [] });
  const dispatch = (one: Transaction): void => {
    for (const step of one.steps) all.step(step);
    state = state.apply(one);
  };
  const choices = Object.values(commands);
  for (let count = random.float() < 0.7 ? 1 : random.between(2, 4); count > 0; count--) {
    if (random.float() < 0.5) dispatch(state.tr.insertText(nextLetter() + nextLetter()));
    else choices[random.between(0, choices.length - 1)]!(state, dispatch);
    const near = state.doc.resolve(random.between(0, state.doc.content.size));
    if (count > 1) dispatch(state.tr.setSelection(Selection.near(near)));
  }
  editor.dispatch(all.setSelection(Selection.fromJSON(all.doc, state.selection.toJSON())));
}

/** Throws unless a remote step maps each letter to itself, and has the same result as its JSON. */
function checkStep({ before, doc, mapping, steps }: Transaction): void {
  const now = lettersIn(doc);
  for (const [letter, pos] of lettersIn(before))
    if (
      now.has(letter) &&
      mapping.map(pos) !== now.get(letter) &&
      mapping.map(pos + 1, -1) !== now.get(letter)! + 1
    )
      throw new Error(`${letter} is mapped to another place:\n${before}\n${doc}`);
  if (!Step.fromJSON(schema, steps[0]!.toJSON()).apply(before).doc?.eq(doc))
    throw new Error(`The step's JSON has another result:\n${before}\n${doc}`);
}

test("three users edit at random: no letter is lost or moved, carets stay, and undo is personal", async (t) => {
  for (let seed = 1; seed <= seeds; seed++) {
    const random = seededRandom(`${seed}`);
    let [count, isOpen] = [0, true];
    const nextLetter = (): string => letterOf(count++);
    const filter = new Plugin({
      filterTransaction(transaction) {
        if (!transaction.getMeta(fromText)) return true;
        checkStep(transaction);
        return isOpen;
      },
    });
    const lines = [0, 1, 2].map(() => nextLetter() + nextLetter() + nextLetter());
    const { editors, texts, send, meet } = await team(lines, [filter]);
    const expected = new Set(lines.join(""));
    const typed = editors.map(() => new Set<string>());
    const orders: string[] = [];
    const lettersOf = ({ state }: Editor): string[] => [...lettersIn(state.doc).keys()];
    for (let round = 0; round < 60; round++) {
      const [who, other] = [random.between(0, 2), random.between(0, 2)];
      const editor = editors[who]!;
      select(editor, random);
      const [before, firstNew] = [lettersOf(editor), letterOf(count)];
      const written: string[] = [];
      const stop = texts[who]!.onChange(({ steps }) =>
        written.push(...steps.flatMap(({ inserted }) => [...inserted])),
      );
      edit(editor, random, () => {
        typed[who]!.add(letterOf(count));
        return nextLetter();
      });
      stop();
      const copied = written.filter((letter) => letter >= letterOf(0) && letter < firstNew);
      t.deepEqual(copied, [], `seed ${seed}: only new letters are inserted`);
      const [shown, stored] = [lettersOf(editor), texts[who]!.toString()];
      for (const letter of before) if (!shown.includes(letter)) expected.delete(letter);
      for (const letter of shown)
        if (!before.includes(letter) && typed[who]!.has(letter)) expected.add(letter);
      orders.push(shown.join(""));
      if (who > 0) t.true(editor.state.doc.eq(documentOf(schema, texts[who]!)), `seed ${seed}: ${stored}`);
      if (random.float() < 0.1) isOpen = !isOpen;
      if (random.float() < 0.1)
        editor.updateState(editor.state.reconfigure({ plugins: [...editor.state.plugins] }));
      if (who === other) continue;
      const receiver = editors[other]!;
      const [was, { empty }] = [receiver.state.doc, receiver.state.selection];
      const [letter, offset] = empty ? anchorOf(receiver) : ["", 0];
      send(who, other);
      const place = lettersIn(receiver.state.doc).get(letter);
      const { head, $head } = receiver.state.selection;
      const isThere = offset === 1 ? head === place! + 1 : head <= place! && place! < $head.end();
      if (place !== undefined && !isThere)
        return t.fail(`seed ${seed}: the caret left ${letter}\n${was}\n${receiver.state.doc}`);
    }
    isOpen = true;
    editors[1]!.dispatch(editors[1]!.state.tr.insert(0, schema.node("paragraph")));
    meet();
    const final = lettersOf(editors[0]!);
    t.deepEqual(final.toSorted(), [...expected].sort(), `seed ${seed}`);
    for (const editor of editors) t.true(editor.state.doc.eq(editors[0]!.state.doc), `seed ${seed}`);
    for (const order of orders) {
      const kept = [...order].filter((letter) => expected.has(letter));
      t.deepEqual(
        final.filter((letter) => kept.includes(letter)),
        kept,
        `seed ${seed}`,
      );
    }
    while (editors[2]!.run(undo));
    meet();
    const left = lettersOf(editors[0]!);
    t.deepEqual(
      left.filter((letter) => typed[2]!.has(letter)),
      [],
      `seed ${seed}`,
    );
    t.deepEqual(
      final.filter((letter) => !typed[2]!.has(letter) && !left.includes(letter)),
      [],
      `seed ${seed}`,
    );
  }
});

test("assign makes a text equal to any document, and writes nothing the second time", async (t) => {
  for (let seed = 1; seed <= seeds; seed++) {
    const random = seededRandom(`${seed}`);
    const { ann } = await team(["one two", "three", "one two"]);
    const text = createRichText({ replica: "program", marks: marksFor(schema) });
    for (let round = 0; round < 10; round++) {
      for (let count = random.between(1, 5); count > 0; count--) {
        select(ann, random);
        edit(ann, random, () => ["a ", "b", "😀", "😁"][random.between(0, 3)]!);
      }
      assign(text, ann.state.doc);
      if (!documentOf(schema, text).eq(ann.state.doc))
        return t.fail(`seed ${seed}:\n${ann.state.doc}\n${documentOf(schema, text)}`);
      const version = text.version();
      assign(text, ann.state.doc);
      t.deepEqual(text.version(), version, `seed ${seed}`);
    }
  }
});

test("assign keeps concurrent edits in the words and blocks that it does not change", async (t) => {
  const { bob, texts, meet } = await team(["a red and red fox", "gone", "stays", "last"]);
  bob.dispatch(bob.state.tr.insertText("-", 28).insertText("-", 9));
  assign(texts[0]!, documentWith("new", "a blue and green fox", "stays", "last one"));
  meet();
  t.is(linesIn(bob), "new/a blue an-d green fox/st-ays/last one");
});

test("assign rejects values that are not valid documents", (t) => {
  const text = createRichText({ replica: "program" });
  const invalid = [
    documentWith("a").toJSON(),
    schema.node("paragraph"),
    schema.topNodeType.create(),
    undefined,
  ];
  for (const value of invalid) t.throws(() => assign(text, value), { name: "InvalidArgumentError" });
  t.is(text.length, 0);
});
