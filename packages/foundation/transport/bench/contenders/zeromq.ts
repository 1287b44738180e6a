import { Context, Dealer, Router } from "zeromq";
import { Countdown, type FarEnd, type NearEnd } from "./contender.ts";

/** zeromq.js as its documentation shows it: `await send` for each message, `for await` to receive. */
export async function farZeromq(): Promise<FarEnd> {
  const context = new Context();
  const oneway = new Router({ context, linger: 0 });
  const ping = new Router({ context, linger: 0 });
  await oneway.bind("tcp://127.0.0.1:*");
  await ping.bind("tcp://127.0.0.1:*");
  const countdown = new Countdown();
  void (async () => {
    for await (const _ of oneway) countdown.count(1);
  })();
  void (async () => {
    for await (const message of ping) await ping.send(message);
  })();
  return {
    address: `${oneway.lastEndpoint} ${ping.lastEndpoint}`,
    expect: (count, done) => countdown.expect(count, done),
  };
}

/**
 * With `fresh`, each message has a new buffer, as in programs that send different messages. Otherwise the same buffer, which
 * stays in the cache, is sent repeatedly.
 */
export async function nearZeromq(address: string, fresh: boolean): Promise<NearEnd> {
  const context = new Context();
  const [oneway, ping] = address.split(" ").map((endpoint) => {
    const dealer = new Dealer({ context, linger: 0 });
    dealer.connect(endpoint);
    return dealer;
  });
  return {
    async send(bytes, count) {
      const message = Buffer.alloc(bytes);
      for (let i = 0; i < count; i++) await oneway!.send(fresh ? Buffer.from(message) : message);
    },
    async ping(bytes) {
      await ping!.send(Buffer.alloc(bytes));
      await ping!.receive();
    },
    async close() {
      oneway!.close();
      ping!.close();
    },
  };
}
