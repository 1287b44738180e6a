import { defineObject, type ObjectContext } from "@coterie/objects";
import { RefusedError } from "@coterie/objects/gateway";
import { defineWorkflow, EventTimeoutError } from "@coterie/objects/workflows";
import { z } from "zod";

export interface Lot {
  readonly number: number;
  readonly title: string;
  status: "open" | "unsold" | "due" | "paid" | "declined" | "expired";
  endsAt: number;
  /** The highest bid is first. */
  bids: { readonly user: string; readonly amount: number }[];
}
type Room = ObjectContext<{ lots: Lot[] }, unknown, Lot[]>;

function update(room: Room, lot: Lot, change: Partial<Lot>): void {
  Object.assign(lot, change);
  if (lot.status === "open") room.setAlarm({ at: lot.endsAt });
  room.broadcast(room.state.lots);
}

/** A room sells one lot at a time. Its calls run one after another, so two bids never race. */
const room = defineObject({
  initial: { lots: [] as Lot[] },
  types: {} as { message: Lot[] },
  methods: {
    lots: ({ state }) => state.lots,
    offer(room, { title, seconds }: { title: string; seconds: number }) {
      const [last] = room.state.lots;
      if (last?.status === "open") throw new RefusedError("Wait until the current lot is closed.");
      const lot: Lot = { number: (last?.number ?? 0) + 1, title, status: "open", endsAt: 0, bids: [] };
      room.state.lots = [lot, ...room.state.lots.slice(0, 9)];
      update(room, lot, { endsAt: room.now + seconds * 1_000 });
    },
    bid(room, { number, amount }: { number: number; amount: number }) {
      const [lot] = room.state.lots;
      if (lot?.number !== number || lot.status !== "open" || room.now >= lot.endsAt)
        throw new RefusedError("This lot is closed.");
      const highest = lot.bids[0]?.amount ?? 0;
      if (amount <= highest) throw new RefusedError(`Bid more than $${highest}.`);
      const bids = [{ user: room.caller.user, amount }, ...lot.bids.slice(0, 4)];
      // A late bid leaves the others five seconds to answer.
      update(room, lot, { bids, endsAt: Math.max(lot.endsAt, room.now + 5_000) });
    },
    async pay(room, number: number) {
      const lot = room.state.lots.find((lot) => lot.number === number && lot.status === "due");
      if (!lot || lot.bids[0]?.user !== room.caller.user)
        throw new RefusedError("You owe nothing for this lot.");
      await room.call("payment", `${room.name}/${number}`, "send", ["approval", true]);
    },
    settle(room, number: number, status: Lot["status"]) {
      const lot = room.state.lots.find((lot) => lot.number === number);
      if (lot) update(room, lot, { status });
    },
  },
  // The alarm may run again after a crash. A payment with the same name still starts only once.
  async onAlarm(room) {
    const lot = room.state.lots[0]!;
    const sale = lot.bids[0] && { ...lot.bids[0], room: room.name, number: lot.number };
    if (sale) await room.call("payment", `${room.name}/${lot.number}`, "start", [sale]);
    update(room, lot, { status: sale ? "due" : "unsold" });
  },
  browser: {
    lots: true,
    offer: z.object({ title: z.string().trim().min(1).max(60), seconds: z.int().min(1).max(600) }),
    bid: z.object({ number: z.int(), amount: z.int().min(1).max(1_000_000) }),
    pay: z.int(),
  },
});

/** Takes the place of a payment provider. Like a real one, it recognizes a repeated charge by its key. */
const account = defineObject({
  initial: { balance: 1_000, keys: [] as string[] },
  methods: {
    balance: ({ state }) => state.balance,
    charge({ state }, key: string, amount: number) {
      if (state.keys.includes(key)) return true;
      if (amount > state.balance) return false;
      state.balance -= amount;
      state.keys.push(key);
      return true;
    },
  },
});

/** After a crash, another process continues the payment after its last completed step. */
const payment = defineWorkflow({
  async run(run, { room, number, user, amount }: Lot["bids"][0] & { room: string; number: number }) {
    let status: Lot["status"] = "expired";
    try {
      await run.waitForEvent("approval", { timeoutMs: 60_000 });
      const isPaid = await run.step("charge", ({ idempotencyKey, objects }) =>
        objects.call("account", user, "charge", [idempotencyKey, amount]),
      );
      status = isPaid ? "paid" : "declined";
    } catch (error) {
      if (!(error instanceof EventTimeoutError)) throw error;
    }
    await run.step("tell the room", ({ objects }) => objects.call("room", room, "settle", [number, status]));
    return status;
  },
});

export const definitions = { room, account, payment };
