import { freePorts } from "@coterie/test-support";
import test from "ava";
import { servers } from "../support/run.ts";

test.serial("a server with logins shows its console only with --insecure-console [slow]", async (t) => {
  const { start } = await servers(t);
  const keys = ({ consoleUrl }) => fetch(`${consoleUrl}?panel=etcd+keys`);
  const password = "--root-password=6f1c9d2b7e4a8035";
  await t.throwsAsync(start("a", `--console=0 ${password}`), { message: /--insecure-console/ });
  const open = await start("a", "--console=0");
  await open.put("salary", "private");
  t.regex(await (await keys(open)).text(), /private/);
  await open.stop();
  await (await start("a", password)).stop();

  // Only the data says that this server has logins.
  const guarded = await start("a", "--console=0");
  const refused = await keys(guarded);
  t.is(refused.status, 403);
  t.regex(await refused.text(), /^This server restricts.*--insecure-console/);
  await guarded.stop();
  t.regex(
    await (await keys(await start("a", `--console=0 --insecure-console ${password}`))).text(),
    /private/,
  );
});

test.serial("a server without flags for members admits none, until it gets a peer URL [slow]", async (t) => {
  const { start } = await servers(t);
  const [own, other] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const add = ({ call }) => call("Cluster/MemberAdd", { peerURLs: [other], isLearner: true });
  const closed = await start("a");
  await t.throwsAsync(add(closed), { message: /admits no other members.*--listen-peer-urls/ });
  await closed.stop();
  await t.notThrowsAsync(add(await start("a", `--listen-peer-urls=${own}`)));
});
