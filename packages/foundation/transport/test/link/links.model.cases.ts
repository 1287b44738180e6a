// Two transports with small limits, on connections that break and stall, between processes that restart and move.
import assert from "node:assert/strict";
import { depth, isShort } from "@coterie/test-support";
import { origins, Situations, swarm } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { countsOf } from "../support/counts.ts";
import { step } from "../support/hand-network.ts";
import { HandSockets } from "../support/hand-sockets.ts";

/** Totals, and what a transport knows about its peers and open connections. */
const lasting = `Arrivals.#complete Backlog.#overtaken Carriers Channels.#byId FastWriter IncomingConnections Opening.#steps
  Pace Peers.#all RefusedPeers.#reported Window.#bytes Window.#bytesTaken Window.#frames Window.#overdraft
  CarriedConnections ZmqLink.#ups ZmqTransport.#connections ZmqTransport.#open`;
const id = fc.constantFrom("a", "b");
const which = fc.nat();
const send = step("send", {
  id,
  lane: fc.constantFrom("control", "bulk"),
  count: fc.constantFrom(1, 3, 12),
  length: fc.constantFrom(0, 0, 250, 2_500),
});
const steps = swarm(
  [
    send,
    send,
    step("calm"),
    step("move", { which }),
    step("pass", { ms: fc.constantFrom(100, 1_000, 12_000) }),
    step("cut", { which }),
    fc.oneof(step("hold", { which }), step("hold", { which }), step("release")),
    step("restart", { id, moves: fc.boolean(), losesPower: fc.boolean() }),
  ],
  40,
);
const limits = fc.record({
  outboxBytesMax: fc.constantFrom(2_000, 20_000),
  frameBytesTarget: fc.constantFrom(200, 5_000),
});

test("messages of a lane arrive once and in order, and are lost only with a connection that has a fault", async (t) => {
  const situations = new Situations(
    ...["a full outbox", "a lost message", "a late frame is rejected", "a link comes back"],
    ...["a process waits for its predecessor", "a peer has moved"],
  );
  const property = fc.property(steps, limits, origins, async (plan, options, origin) => {
    const sockets = new HandSockets();
    sockets.clock.pass(origin);
    const other = { a: "b", b: "a" };
    const [nodes, processes, sent] = [{}, [], []];
    const start = (id, place) => {
      nodes[id] = Object.assign(sockets.node(id, { place, ...options }), { place });
      processes.push(nodes[id]);
    };
    const introduce = (id) => nodes[id].transport.connect(other[id], nodes[other[id]].address);
    const open = (which) => {
      const wires = sockets.wires.filter(({ isClosed }) => !isClosed);
      return wires[which % wires.length];
    };
    for (const id of "ab") start(id, id);
    for (const id of "ab") introduce(id);
    const actions = {
      send({ id, lane, count, length }) {
        for (let i = 0; i < count; i++) {
          const message = `${sent.length}`.padEnd(length, ".");
          if (nodes[id][lane].send(other[id], message)) sent.push({ by: nodes[id], lane, message });
          else situations.reach("a full outbox");
        }
      },
      calm: () => sockets.calm(),
      move: ({ which }) => open(which)?.move(),
      pass: ({ ms }) => sockets.pass(ms),
      cut: ({ which }) => open(which)?.cut(),
      hold: ({ which }) => open(which)?.hold(),
      release() {
        for (const wire of sockets.wires) wire.isHeld = false;
      },
      async restart({ id, moves, losesPower }) {
        const old = nodes[id];
        for (const wire of sockets.wires.filter((one) => one.owner === old || one.router === old.router)) {
          wire.hadFault = true;
          if (losesPower && !wire.isClosed) wire.hold();
        }
        situations.reach("a process waits for its predecessor", losesPower && old.metrics().recordsSent > 0);
        await old.close();
        start(id, moves ? `${id}${processes.length}` : old.place);
        situations.reach("a peer has moved", moves);
        for (const id of "ab") introduce(id);
      },
    };
    for (const next of plan) await actions[next.name](next);
    await sockets.pass(18_000);
    actions.release();
    await sockets.pass(4_000);

    const heard = new Set();
    for (const receiver of processes) {
      const last = { control: -1, bulk: -1, process: -1 };
      for (const line of receiver.heard) {
        const number = Number.parseInt(line.slice(2), 10);
        const { by, lane, message } = sent[number];
        assert.equal(line, `${by.id} ${message}`);
        assert.ok(!heard.has(number) && number > last[lane], "a message is repeated or overtaken");
        assert.ok(processes.indexOf(by) >= last.process, "an earlier process is heard after a later one");
        heard.add(number);
        Object.assign(last, { [lane]: number, process: processes.indexOf(by) });
      }
      situations.reach("a late frame is rejected", receiver.metrics().fenced > 0);
      situations.reach("a link comes back", receiver.metrics().reconnects > 0);
    }
    const inDoubt = new Set(sockets.wires.flatMap(({ hadFault, carried }) => (hadFault ? carried : [])));
    for (const [number, { by, message }] of sent.entries()) {
      if (heard.has(number) || nodes[by.id] !== by) continue;
      situations.reach("a lost message");
      assert.ok(inDoubt.has(message), `message ${number} is lost without a fault`);
    }
    for (const node of Object.values(nodes)) {
      const { outboxBytes, outboxRecords, links, malformed } = node.metrics();
      assert.deepEqual([outboxBytes, outboxRecords, malformed], [0, 0, 0]);
      assert.equal(node.wires().filter(({ isClosed }) => !isClosed).length, links);
      const outside = [sockets, sockets.clock, ...sockets.wires, ...processes];
      t.deepEqual(countsOf(node.transport, lasting, outside), {});
    }
    for (const node of Object.values(nodes)) await node.close();
    assert.deepEqual([sockets.clock.waiting, open(0)], [0, undefined]);
  });
  await fc.assert(property, { numRuns: depth(40) });
  t.deepEqual(isShort ? [] : situations.missed, []);
});
