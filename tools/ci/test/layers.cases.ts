import test from "ava";
import { violations } from "../layers.ts";

const project = (folder, more = {}) => ({ folder, name: `@coterie/${folder.split("/").at(-1)}`, ...more });
const inPackages = (path) => (/^(apps|tools)\//.test(path) ? path : `packages/${path}`);

/** The complaints about one dependency. */
function about(from, kind, to, more = {}) {
  const target = project(inPackages(to));
  return violations([project(inPackages(from), { [kind]: { [target.name]: "*" }, ...more }), target]).join();
}

test("a wrong dependency is refused, with the rule that it breaks", (t) => {
  for (const [from, kind, to, rule] of [
    ["foundation/host", "dependencies", "protocols/raft", /protocols is above the layer foundation/],
    ["documents/crdt-sync", "devDependencies", "services/store", /services is above the layer documents/],
    ["services/store", "optionalDependencies", "servers/etcd", /servers is above/],
    ["servers/etcd", "dependencies", "coterie", /apps is above/],
    ["apps/notes", "dependencies", "tools/bench", /tools is above/],
    ["services/store", "dependencies", "testing/simulation", /development dependency/],
    ["protocols/raft", "peerDependencies", "testing/simulation", /optional peer/],
    ["services/ledger", "dependencies", "teaching/bft", /only apps/],
    ["protocols/paxos", "dependencies", "protocols/raft", /do not import each other/],
    ["protocols/gossip", "dependencies", "foundation/host", /runs on any Host/],
    ["protocols/raft", "devDependencies", "services/service-kit", /services is above the layer protocols/],
    ["foundation/host", "dependencies", "services/service-kit", /services is above the layer foundation/],
    ["teaching/bft", "dependencies", "protocols/raft", /do not import each other/],
  ])
    t.regex(about(from, kind, to), rule, `${from} on ${to}`);
});

test("lower layers, basic protocols, and what only tests use are allowed", (t) => {
  for (const [from, kind, to] of [
    ["services/store", "dependencies", "protocols/raft"],
    ["services/tasks", "dependencies", "services/queue"],
    ["protocols/paxos", "dependencies", "foundation/replication"],
    ["protocols/paxos", "devDependencies", "foundation/host"],
    ["services/store", "devDependencies", "tools/e2e/nodes"],
    ["teaching/mutex", "dependencies", "protocols/clocks"],
    ["protocols/commit", "devDependencies", "protocols/raft"],
    ["foundation/storage", "devDependencies", "tools/bench"],
    ["coterie", "dependencies", "teaching/bft"],
    ["apps/cluster", "dependencies", "testing/checker"],
  ])
    t.is(about(from, kind, to), "", `${from} on ${to}`);
  const optional = { peerDependenciesMeta: { "@coterie/simulation": { optional: true } } };
  t.is(about("foundation/log-engine", "peerDependencies", "testing/simulation", optional), "");
});

test("a cycle is refused, even through a development dependency", (t) => {
  const a = project("packages/services/a", { dependencies: { "@coterie/b": "*" } });
  const b = project("packages/services/b", { devDependencies: { "@coterie/a": "*" } });
  t.deepEqual(violations([a, b]), ["a cycle: @coterie/a -> @coterie/b -> @coterie/a"]);
});

test("a package outside the groups is refused", (t) => {
  for (const folder of ["packages/new", "packages/other/new"])
    t.regex(violations([project(folder)]).join(), /is in no layer/);
});
