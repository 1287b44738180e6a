import { bytesCodec, jsonCodec, objectCodec } from "@coterie/transport";
import test from "ava";
import {
  CorruptBytesError,
  gCounter,
  InvalidArgumentError,
  orSet,
  stateCodec,
  text,
} from "../../src/index.ts";

const set = orSet(text);
const key = jsonCodec<string>();
const version = objectCodec({ key, state: stateCodec(set, bytesCodec) });

test("a state travels inside a message, and a missing state is empty", (t) => {
  const state = set.bottom();
  set.add(state, "a", "tea");
  const received = version.decode(version.encode({ key: "cart", state }).finish());
  t.is(received.key, "cart");
  t.true(set.equals(received.state, state));
  t.deepEqual(set.values(version.decode(objectCodec({ key }).encode({ key: "cart" }).finish()).state), []);
});

test("stateCodec rejects the state of another type, and missing arguments", (t) => {
  const bytes = stateCodec(gCounter, bytesCodec).encode(gCounter.bottom()).finish();
  t.throws(() => stateCodec(set, bytesCodec).decode(bytes), { instanceOf: CorruptBytesError });
  t.throws(() => stateCodec(set, undefined as never), { instanceOf: InvalidArgumentError });
  t.throws(() => stateCodec(orSet as never, bytesCodec), { instanceOf: InvalidArgumentError });
});
