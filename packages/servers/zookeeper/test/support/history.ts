import { op } from "../../src/core/codes.ts";
import type { Command } from "../../src/core/commands.ts";
import { creating, deleting, setting } from "./client.ts";

const password = new Uint8Array(16).fill(7);
const write = (...operations: (readonly [number, Uint8Array])[]): Command => ({
  type: "write",
  session: 72_057_594_037_927_937n,
  connection: "1/1/1",
  who: [{ scheme: "ip", id: "127.0.0.1" }],
  now: 1_700_000_000_000,
  operations,
});

/** Entries of every kind that is stored. */
export const history: readonly Command[] = [
  {
    type: "connect",
    session: 72_057_594_037_927_937n,
    password,
    timeoutMs: 30_000,
    connection: "1/1/1",
    isNew: true,
  },
  write([op.create, creating("/a", "one").finish()], [op.create, creating("/a/n-", "", 3).finish()]),
  write([op.create, creating("/c", "", 4).finish()], [op.setData, setting("/a", "two").finish()]),
  write([op.create, creating("/gone").finish()], [op.delete, deleting("/gone").finish()]),
  { type: "touch", sessions: [72_057_594_037_927_937n] },
];
