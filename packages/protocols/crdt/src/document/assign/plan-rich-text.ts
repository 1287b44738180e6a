import { InvalidArgumentError } from "../../errors.ts";
import { type Attributes, NOTHING, toMarks } from "../../rich/mark.ts";
import type { FormattedText } from "../../rich/rich-text.ts";
import { checkText } from "../../text/text.ts";
import type { RichTextView } from "../schema/schema.ts";
import type { Assignment, Write } from "./assignment.ts";
import { arrayOf, checkAt, objectOf } from "./plan.ts";

interface Piece {
  readonly insert: string;
  readonly marks: ReadonlyMap<string, string>;
}

/** A range in which an attribute must get another value, as JSON. */
interface Format {
  readonly from: number;
  to: number;
  readonly name: string;
  readonly value: string;
}

export function planRichText({ entry, path, value }: Assignment): Write<RichTextView> {
  const wanted = arrayOf(value).map((run, at) => checkAt([...path, at], () => pieceOf(run)));
  const text = wanted.map(({ insert }) => insert).join("");
  const runs = (entry.part?.value() ?? []) as readonly FormattedText[];
  if (runs.map(({ insert }) => insert).join("") === text && formatsOf(runs, wanted).length === 0)
    return undefined;
  return (view) => {
    view.update(text);
    for (const { from, to, name, value } of formatsOf(view.runs(), wanted))
      view.format(from, to - from, { [name]: JSON.parse(value) });
  };
}

function pieceOf(run: unknown): Piece {
  const { insert, attributes = {}, ...others } = objectOf(run);
  for (const name of Object.keys(others))
    throw new InvalidArgumentError(`A run has only insert and attributes, not ${JSON.stringify(name)}.`);
  checkText(insert as string);
  return { insert: insert as string, marks: toMarks(objectOf(attributes) as Attributes) };
}

/** The formatting that differs between two forms of the same text. Adjacent ranges are joined, so that they need one mark. */
function formatsOf(runs: readonly FormattedText[], wanted: readonly Piece[]): Format[] {
  const formats: Format[] = [];
  const latest = new Map<string, Format>();
  let [from, next, runEnd] = [0, 0, 0];
  let present: ReadonlyMap<string, string> = new Map();
  for (const { insert, marks } of wanted)
    for (const end = from + insert.length; from < end;) {
      if (from === runEnd) {
        present = toMarks(runs[next]!.attributes);
        runEnd += runs[next++]!.insert.length;
      }
      const to = Math.min(end, runEnd);
      for (const name of new Set([...present.keys(), ...marks.keys()])) {
        const value = marks.get(name) ?? NOTHING;
        if (value === (present.get(name) ?? NOTHING)) continue;
        const last = latest.get(name);
        if (last?.to === from && last.value === value) last.to = to;
        else {
          formats.push({ from, to, name, value });
          latest.set(name, formats.at(-1)!);
        }
      }
      from = to;
    }
  return formats;
}
