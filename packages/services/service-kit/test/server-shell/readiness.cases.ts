import test from "ava";
import { whyNotReady } from "../../src/server-shell/node/readiness.ts";

test("a server whose state has diverged is not ready", async (t) => {
  const host = { failed: new AbortController().signal };
  const logWith = (status) => ({ status: () => ({ leader: "a", ...status }), async barrier() {} });
  t.is(await whyNotReady(host, logWith({}), undefined), undefined);
  t.regex(await whyNotReady(host, logWith({ isDiverged: true }), undefined), /refuses calls/);
});
