import test from "ava";
import { Machine } from "../src/core/machine.ts";
import { commandOf } from "../src/remote/requests.ts";

test("a client's share of the reserve counts only from version 4 on, also after a snapshot", async (t) => {
  let machine = new Machine();
  const { encode, decode } = machine.commands;
  const apply = (command) => machine.apply(decode(encode(command)), { index: 1, time: 1 }).refused;
  const put = (reserveShare) =>
    commandOf({
      type: "transaction",
      if: [],
      do: [{ type: "put", key: "k", value: "v", lease: 0 }],
      else: [],
      reserveShare,
    });
  apply({ type: "limit", bytesMax: 1 });
  t.is(apply(put(1)), "full");
  apply({ type: "tick", version: 4 });
  const chunks = [...machine.snapshot()];
  machine = new Machine();
  await machine.restore(ReadableStream.from(chunks));
  t.deepEqual([undefined, 1e-6, 0.5].map(put).map(apply), ["full", "full", undefined]);
  t.throws(() => put(2), { message: /from 0 to 1/ });
});
