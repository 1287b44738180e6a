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

test("keys that migrate to a full shard leave it its reserve", (t) => {
  const machine = new Machine(undefined, 1);
  const apply = (command) => machine.apply(command, { index: 1, time: 1 }).refused;
  const entry = { key: "a", value: "x".repeat(3e6), created: 1, revision: 1, version: 1, lease: 0 };
  const put = { type: "transaction", if: [], do: [{ type: "put", key: "b", value: "", lease: 0 }], else: [] };
  apply({ type: "limit", bytesMax: 1, version: 5 });
  apply({ type: "take", keys: { from: "a", to: "c" }, from: 0, until: 2, entries: [entry] });
  t.deepEqual([put, { ...put, reserveShare: 0.5 }].map(apply), ["full", undefined]);
  apply({ type: "give", keys: { from: "a", to: "b" }, to: 0, pieceBytes: 4e6 });
  apply({ type: "forget", until: machine.state.migration.until });
  t.is(machine.state.reserveStart, 1);
});
