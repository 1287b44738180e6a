import { seededRandom } from "@coterie/node-kit";
import test from "ava";
import { ChainCore } from "../../src/core/chain-core.ts";
import { Record } from "../../src/gen/blockchain.ts";
import { isSignedBy } from "../../src/node/keys.ts";
import { ann, balance, ben, chainOf } from "../support/chains.ts";

// Records in the first version of the format: two blocks, with a payment in the second one, and a pending payment.
const stored = [
  "CoQBAQAAAJ3tUDsdTtNRYL1FQzn9JAy7MItiX4WRsy/G82qZCz5o/cHwCgLc/QswUePX0G/v032AQQraT7iLvPDqVmbINbqAAJJl//9/IAAAAAABAAAAAQAAAAAAAQDnNOpsK2JX3nI1XkcqoFpMSH5rRjwCntMG3y8BtWNrWDIAAAAAAAAA",
  "EroBAAAAAAEAAgD9wfAKAtz9CzBR49fQb+/TfYBBCtpPuIu88OpWZsg1ugAAfVnFYj3UCnSqTVoyrGRdOz+V2urkwiviVHbdakhvc4IUAAAAAAAAAOc06mwrYlfecjVeRyqgWkxIfmtGPAKe0wbfLwG1Y2tYHQAAAAAAAADVXSdXSfBWp9mmXMyM3lg4x0UjVLQxHGeG6m5xVmgALPXh+Xt0k+b7pK39dAO3wbVvjr50N1UuKKUTqz3P1fYL",
  "Cr4CAQAAADqQAL+ux9xPqAfAaO4DYHLrW6iEZ9D1vDH40LrSi/R5xDhRyXFDcx5QiVDofUf7/cspAo2bnmF1yQBDZ9mGFwm8AJJl//9/IAMAAAACAAAAAgAAAAAAAQDnNOpsK2JX3nI1XkcqoFpMSH5rRjwCntMG3y8BtWNrWDMAAAAAAAAAAAAAAAEAAgD9wfAKAtz9CzBR49fQb+/TfYBBCtpPuIu88OpWZsg1ugAAfVnFYj3UCnSqTVoyrGRdOz+V2urkwiviVHbdakhvc4IUAAAAAAAAAOc06mwrYlfecjVeRyqgWkxIfmtGPAKe0wbfLwG1Y2tYHQAAAAAAAADVXSdXSfBWp9mmXMyM3lg4x0UjVLQxHGeG6m5xVmgALPXh+Xt0k+b7pK39dAO3wbVvjr50N1UuKKUTqz3P1fYL",
  "EpIBAAAAAAEAAQD9yoPpdn9YDHj5XXWx+019FcYuIasUdC6NTe8WvR9dzwAA5zTqbCtiV95yNV5HKqBaTEh+a0Y8Ap7TBt8vAbVja1gUAAAAAAAAAOx40bVdnwEvOn8nILNnwsPAxC8L3roNjWA1m0KXepEPNGixqCjYv+tzvih2Ek8TsBNTlDy97Y6UwElbv/cQhA8=",
];

test("stored records can be restored completely", (t) => {
  const { rules, id } = chainOf({ name: "stored" });
  t.is(id, "683e0b996af3c62fb391855f628b30bb0c24fd394345bd6051d34e1d3b50ed9d");
  const { chain } = new ChainCore({
    id: "a",
    peers: () => [],
    random: seededRandom("stored"),
    wall: () => 0,
    rules,
    verify: isSignedBy,
    poolBytesMax: 2 ** 20,
    records: stored.map((record) => Record.decode(Buffer.from(record, "base64"))),
    syncIntervalMs: 1_000,
    requestTimeoutMs: 1_000,
    miner: undefined,
  });
  t.is(chain.best.hash, "6c871b32ba38120252bd280ae042412838310220296480031aa911afe8daff37");
  t.is(chain.blockOf("cf5d1fbd16ef4d8d2e7414ab212ec6157d4dfbb1755df9780c587f76e983cafd")!.height, 2);
  t.deepEqual([balance(chain, ann), balance(chain, ben), chain.pool.size], [80, 20, 1]);
});
