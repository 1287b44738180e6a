import dns from "node:dns/promises";
import { writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { type Host, systemClock, type Wait } from "@coterie/host";
import { divertWarnings } from "@coterie/options";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { addressesOfSeed, isSeed, withSeedLookup } from "../../src/index.ts";
import { HandHosts } from "../support/hand-hosts.ts";

function seedFile(t: ExecutionContext, content: string | Uint8Array): string {
  const folder = temporaryFolder(t);
  writeFileSync(join(folder, "seeds.txt"), content);
  return `file:${join(folder, "seeds.txt")}`;
}

/** A host on which the nodes with these ids answer, each at `tcp://ID:1`. Other addresses stay silent until they are given up. */
function hostAmong(up: readonly string[]): { readonly host: Host; readonly waiting: Set<string> } {
  const waiting = new Set<string>();
  const discover = async (address: string, { signal }: Wait): Promise<string> => {
    const id = up.find((one) => address === `tcp://${one}:1`);
    if (id !== undefined) return id;
    waiting.add(address);
    await new Promise((resolve) => signal?.addEventListener("abort", resolve));
    waiting.delete(address);
    throw signal?.reason;
  };
  const host = { id: "me", clock: systemClock(), transport: { address: "tcp://10.0.0.9:1", discover } };
  return { host: host as unknown as Host, waiting };
}

test("a seed file may be written in any common way", async (t) => {
  const files = [
    "a:1\n[::1]:2",
    "# Seeds\r\nTCP://a:1/ # first\r\n\r\n// second\r\ntcp://[::1]:2\r\n",
    "a:1\r[::1]:2\ra:1",
    "n1=a:1, n2=[::1]:2",
    '[\n  "a:1",\n  "[::1]:2"\n]',
    '["a:1","[::1]:2"]',
    "---\n- a:1\n- '[::1]:2'",
    Buffer.from("\uFEFFa:1\r\n[::1]:2", "utf16le"),
  ];
  for (const file of files)
    t.deepEqual(await addressesOfSeed(seedFile(t, file), (text) => t.fail(text)), [
      "tcp://a:1",
      "tcp://[::1]:2",
    ]);
});

test.serial("the rejection of an async warn becomes a warning", async (t) => {
  const warnings: string[] = [];
  t.teardown(divertWarnings((text) => warnings.push(text)));
  const { transport } = withSeedLookup(hostAmong(["a"]).host, () => Promise.reject(new Error("no log")));
  await transport.discover(seedFile(t, "b\na:1"));
  t.regex(warnings.join(), /warn threw.*no log/);
});

test("each entry of a seed file that cannot be used is named once", async (t) => {
  const warnings: string[] = [];
  const { transport } = withSeedLookup(hostAmong(["a"]).host, (text) => warnings.push(text));
  const seed = seedFile(t, "b\na:1\nhttp://c:1\nd:70000");
  for (let i = 0; i < 2; i++) t.is(await transport.discover(seed), "a");
  t.deepEqual(
    warnings.map((text) =>
      /^Line (\d) of the seed file .*seeds.txt has "(.*)"/.exec(text)?.slice(1).join(" "),
    ),
    ["1 b", "3 http://c:1", "4 d:70000"],
  );
});

test("addresses that are down and the node's own aliases do not hide a live node, and each live node has its turn", async (t) => {
  const { host, waiting } = hostAmong(["me", "x", "y"]);
  const { transport } = withSeedLookup(host, (text) => t.fail(text));
  const seed = seedFile(t, "a:1\nb:1\nme:1\nx:1\ny:1");
  const found: string[] = [];
  for (let i = 0; i < 3; i++) found.push(await transport.discover(seed));
  t.deepEqual(found, ["x", "y", "x"]);
  t.is(waiting.size, 0);
  t.is(await transport.discover(seedFile(t, "me:1")), "me");
  const signal = AbortSignal.timeout(20);
  await t.throwsAsync(transport.discover(seedFile(t, "a:1\nb:1"), { signal }), { name: "TimeoutError" });
});

/** Replaces DNS for one serial test. Other names are unknown. */
function names(t: ExecutionContext, known: Record<string, string[]>): void {
  const { lookup } = dns;
  const install = (next) => Object.assign(dns, { lookup: next }) && syncBuiltinESMExports();
  t.teardown(() => install(lookup));
  install(async (name, { all }) => {
    if (!(name in known)) throw new Error(`${name} is unknown`);
    const found = known[name]!.map((address) => ({ address }));
    // DNS servers rotate their answers.
    known[name]!.reverse();
    return all ? found : found[0];
  });
}

test.serial("a name has all its addresses, and an unknown name in a file hides no other entry", async (t) => {
  names(t, { all: ["127.0.0.7", "::1"] });
  const warnings: string[] = [];
  const seed = seedFile(t, "dns://unknown:1\ndns://all:65535\na:0\na:1");
  t.deepEqual(await addressesOfSeed(seed, (text) => warnings.push(text)), [
    "tcp://127.0.0.7:65535",
    "tcp://[::1]:65535",
    "tcp://a:1",
  ]);
  t.regex(warnings.join(), /"a:0".*unknown is unknown/);
  t.deepEqual(["tcp://a:1", "dns://a:1", "file:a", "a:1", "dns://a"].map(isSeed), [
    true,
    true,
    true,
    false,
    false,
  ]);
});

test.serial("a seed without addresses is reported once, and used as soon as it has some", async (t) => {
  const known = {};
  names(t, known);
  const [warnings, connected] = [[], []];
  const { host } = hostAmong(["x", "y"]);
  host.transport.connect = (id, address) => connected.push(`${id} ${address}`);
  const { transport } = withSeedLookup(host, (text) => warnings.push(text));
  const seed = "dns://later:1";
  for (let i = 0; i < 2; i++) await t.throwsAsync(transport.discover(seed), { message: /unknown/ });
  for (const own of [seedFile(t, ""), seedFile(t, "10.0.0.9:1"), host.transport.address])
    t.is(await transport.discover(own), "me");
  known.later = ["x", "y"];
  for (const one of [seed, seed, "tcp://x:1"]) transport.connect(await transport.discover(one), one);
  t.deepEqual([connected, warnings.length], [["x tcp://x:1", "y tcp://y:1", "x tcp://x:1"], 2]);
});

test.serial(
  "every address of a long list has its turn within the timeout, and no timer is left",
  async (t) => {
    const all = Array.from({ length: 40 }, (_, i) => `n${i + 10}`);
    names(t, { many: [...all] });
    const hosts = new HandHosts();
    const host = hosts.host("me");
    const [asked, ends] = [[], new Set()];
    host.transport.discover = async (address, { timeoutMs }) => {
      asked.push(address.slice(6, -2));
      ends.add(hosts.clock.now() + timeoutMs);
      if (asked.at(-1) === "n45") return "n45";
      throw new Error(address);
    };
    const { transport } = withSeedLookup(host, (text) => t.fail(text));
    const search = () => hosts.finish(transport.discover("dns://many:1", { timeoutMs: 640 }));
    const deadline = hosts.clock.now() + 640;
    await t.throwsAsync(search(), { message: "tcp://n10:1" });
    t.deepEqual([...ends], [deadline]);
    t.deepEqual([await search(), asked, hosts.clock.alarms.size], ["n45", all.slice(0, 36), 0]);
  },
);
