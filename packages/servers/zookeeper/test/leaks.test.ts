import { findLeaks } from "@coterie/test-support/leaks";
import test from "ava";
import { code, op } from "../src/core/codes.ts";
import { JuteWriter } from "../src/jute/writer.ts";
import { ask, Client, creating, reading, setting } from "./support/client.ts";
import { Ensemble } from "./support/ensemble.ts";

const ephemeral = 1;

test.serial("clients leave nothing behind [slow]", async (t) => {
  await using ensemble = await Ensemble.start(1, { tickMs: 100, connectionsPerAddressMax: 1_000 });
  const [address] = ensemble.addresses;
  await using resident = await Client.connect(address);
  await resident.create("/large", "x".repeat(70_000));
  await resident.close();
  const sessions = () => ensemble.server(0).metrics().sessions;
  const leaks = await findLeaks({
    clients: [
      async ({ name }) => {
        const path = `/${name}`;
        const first = await Client.connect(address, 2_000);
        await first.create(path, "", ephemeral);
        await first.call(op.exists, reading(`${path}-first`, true));
        // The session moves to a second connection.
        const client = await Client.connect(address, 2_000, first);
        const watches = new JuteWriter().long(2 ** 40);
        for (let kind = 0; kind < 5; kind++) watches.int(1).text(kind < 3 ? "/large" : `${path}-${kind}`);
        client.send(op.auth, new JuteWriter().int(0).text("digest").text(`${name}:secret`), -4);
        client.send(op.setWatches2, watches, -8);
        client.send(op.exists, reading(`${path}-missing`, true));
        client.send(op.getData, reading(path, true));
        client.send(op.getChildren, reading(path, true));
        for (const mode of [0, 1]) client.send(op.addWatch, new JuteWriter().text(path).int(mode));
        client.send(op.setData, setting(path, "fires the watches"));
        client.send(op.exists, reading(`${path}-removed`, true));
        client.send(op.removeWatches, new JuteWriter().text(`${path}-removed`).int(3));
        client.send(op.create, creating(`${path}/refused`));
        t.is((await client.call(op.sync, new JuteWriter().text("/"))).error, code.ok);
        return {
          leave: () => client.close(),
          flood: () => [1, 2].map(() => client.send(op.getData, reading("/large"))),
        };
      },
    ],
    async clean(names) {
      for (const name of names) await ask(address, name === names[0] ? "wchp" : "srvr");
      // A client that asks for an unknown session is refused.
      for (const name of names)
        await Client.connect(address, 2_000, { session: BigInt(name.slice(1)), password: Buffer.alloc(16) });
    },
    isSettled: () => sessions() === 0,
  });
  t.deepEqual(leaks, {});
});
