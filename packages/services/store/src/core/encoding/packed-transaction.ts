// The short form of a transaction that checks revisions, and then puts and deletes keys. Objects and workflows commit this way.
// After the first byte come a line of JSON with all numbers, and then all keys and values. Both may be deflated together.
import { deflateRawSync, inflateRawSync } from "node:zlib";
import type { Command, Comparison, Step } from "../commands.ts";
import { type Bytes, isOneKey, oneKey } from "../key-range.ts";

/** No other encoding of a command begins with these bytes. */
const forms = { plain: 0x7d, deflated: 0x7e } as const;

/** Each part has three numbers: its kind, the length of its key, and a revision or the length of its second text. */
const kinds = { condition: 0, put: 1, deleteKey: 2, deleteRange: 3 } as const;

/** Below this size, a call of zlib costs more than it saves. */
const deflatedBytesMin = 700;
/** The log limits its work by the sizes of entries, so a small entry must not stand for much more than this. */
const deflatedBytesMax = 131_072;
/** Larger parts are mostly the application's own data, which repeats less. */
const partBytesMax = 512;

/** zlib's default is an output buffer of 16 KiB for each call, and a busy node would hold thousands between garbage collections. */
const chunkSizeFor = (expectedBytes: number): number => Math.min(16_384, Math.max(1_024, expectedBytes));

/** Texts that most of these transactions contain. Stored logs refer to these bytes, so they must never change. */
const dictionary: Buffer = Buffer.from(
  [
    '[{"omitsAnswers":true,"reserveShare":0.5,"version":6},[0,',
    "$objects/runs//running/\x008638/completed/\x008638$objects/due//0001$objects/data/\0i000000000000000",
    '{"value":{"cause":{"type":"start"},"at":1{"cause":{"type":"end","number":0,"value":,"step":{"name":"',
    '","kind":"step","attempts":1,"endedAt":1,"status":"completed"}},"at":1,"started":["step \\"\\""]}',
    '\0{"format":1,"version":1,"alarm":null,"retry":null,"purgeAt":null,"i":[1,1,0],"b":[1,1,0],"r":[1,1,0],"h":[1,1,0],',
    '"base":0,"sessions":{"open":[{"id":"","floor":1,"since":1,"at":1,"calls":[[1,"0=true"]]}],"evicted":-1}}\n',
    '{"run":{"key":"","version":1,"startedAt":1,"inputItem":1,"status":"running","turns":1,"digest":"',
    '","open":[{"number":0,"kind":"step","name":"","attempts":1,"until":1}],"events":[],"outbox":[],"result":',
  ].join(""),
  "latin1",
);

/** Returns undefined for any other command. Only commands with `omitsAnswers` are new enough for every member to read this form. */
export function encodePacked(command: Command): Uint8Array | undefined {
  if (command.type !== "transaction" || !("omitsAnswers" in command && command.omitsAnswers))
    return undefined;
  const { type: _, if: conditions, do: steps, else: others, ...fields } = command;
  if (others.length > 0) return undefined;
  const numbers: number[] = [];
  let texts: Bytes = "";
  const add = (kind: number, key: Bytes, text: Bytes, number: number = text.length): void => {
    numbers.push(kind, key.length, number);
    texts += key + text;
  };
  for (const { keys, target, relation, operand } of conditions) {
    if (target !== "revision" || relation !== "=" || !isOneKey(keys)) return undefined;
    add(kinds.condition, keys.from, "", operand as number);
  }
  for (const step of steps)
    if (step.type === "put" && step.lease === 0) add(kinds.put, step.key, step.value);
    else if (step.type !== "delete" || step.keys.to === null) return undefined;
    else if (isOneKey(step.keys)) add(kinds.deleteKey, step.keys.from, "");
    else add(kinds.deleteRange, step.keys.from, step.keys.to);
  const body = Buffer.from(`${JSON.stringify([fields, numbers])}\n${texts}`, "latin1");
  const bytesMax = Math.min(deflatedBytesMax, partBytesMax * (conditions.length + steps.length));
  if (body.length < deflatedBytesMin || body.length > bytesMax) return withForm(forms.plain, body);
  const chunkSize = chunkSizeFor(body.length >> 1);
  return withForm(forms.deflated, deflateRawSync(body, { dictionary, level: 1, windowBits: 13, chunkSize }));
}

/** Copies the body, because the log keeps the result, and a `Buffer` may be a small part of a large block. */
function withForm(form: number, body: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(1 + body.length);
  bytes[0] = form;
  bytes.set(body, 1);
  return bytes;
}

/** Returns undefined for bytes in another form. */
export function decodePacked(bytes: Uint8Array): Command | undefined {
  const form = bytes[0];
  if (form !== forms.plain && form !== forms.deflated) return undefined;
  const rest = Buffer.from(bytes.buffer, bytes.byteOffset + 1, bytes.length - 1);
  const chunkSize = chunkSizeFor(5 * rest.length);
  const body =
    form === forms.plain
      ? rest
      : inflateRawSync(rest, { dictionary, maxOutputLength: deflatedBytesMax, chunkSize });
  let at = 0;
  // A slice of one long text would keep all of it in memory.
  const next = (length: number): Bytes => {
    at += length;
    return body.toString("latin1", at - length, at);
  };
  const [fields, numbers] = JSON.parse(next(body.indexOf("\n") + 1)) as [object, number[]];
  const conditions: Comparison[] = [];
  const steps: Step[] = [];
  for (let i = 0; i < numbers.length; i += 3) {
    const [kind, key, number] = [numbers[i], next(numbers[i + 1]!), numbers[i + 2]!];
    if (kind === kinds.condition)
      conditions.push({ keys: oneKey(key), target: "revision", relation: "=", operand: number });
    else if (kind === kinds.put) steps.push({ type: "put", key, value: next(number), lease: 0 });
    else if (kind === kinds.deleteKey) steps.push({ type: "delete", keys: oneKey(key) });
    else steps.push({ type: "delete", keys: { from: key, to: next(number) } });
  }
  if (at !== body.length) throw new RangeError(`A transaction has ${body.length} bytes instead of ${at}.`);
  return { type: "transaction", if: conditions, do: steps, else: [], ...fields };
}
