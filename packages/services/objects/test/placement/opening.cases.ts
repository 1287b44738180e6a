import test from "ava";
import { defineObject } from "../../src/index.ts";
import { nodeWiring } from "../../src/node/create-objects.ts";
import { startTestObjects } from "../support/memory-objects.ts";
import { connect } from "../support/test-objects.ts";

const counter = defineObject({ initial: { count: 0 }, methods: { add: ({ state }) => ++state.count } });

/** Opens objects in a process whose first leases end before it can use them. */
function openLosing(losses, seatOn) {
  return startTestObjects({ counter }, {}, (host, nodeStore) => {
    const seat = seatOn(host, nodeStore);
    const grant = seat.store.lease.bind(seat.store);
    let left = losses;
    seat.store.lease = async (options) => {
      const lease = await grant(options);
      if (left-- > 0) await lease[Symbol.asyncDispose]();
      return lease;
    };
    return seat;
  });
}

for (const [place, seatOn] of [
  ["node", (_, store) => ({ store, wire: nodeWiring })],
  ["client", connect],
])
  test(`a ${place} whose lease ends while it opens its objects takes another, but not for ever`, async (t) => {
    await using objects = await openLosing(2, seatOn);
    t.is(await objects.get("counter", "a").add(), 1);
    await t.throwsAsync(openLosing(Number.POSITIVE_INFINITY, seatOn), { code: "STORE_LEASE_LOST" });
  });
