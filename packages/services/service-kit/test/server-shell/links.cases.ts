import { createZmqTransport } from "@coterie/transport";
import test from "ava";
import { linkOptions } from "../../src/server-shell/node/encryption.ts";

test("a server without flags for its links admits no other process [slow]", async (t) => {
  const listen = "tcp://127.0.0.1:*";
  const reaches = async (insecure: boolean): Promise<boolean> => {
    const refusal = new AbortController();
    const links = await linkOptions({ listen, insecure });
    await using server = await createZmqTransport({ id: "a", listen, ...links, onRefused() {} });
    await using other = await createZmqTransport({ id: "b", listen, onRefused: () => refusal.abort() });
    return await other
      .discover(server.address, { signal: refusal.signal, timeoutMs: 10_000 })
      .then(Boolean, () => false);
  };
  t.deepEqual([await reaches(false), await reaches(true)], [false, true]);
});
