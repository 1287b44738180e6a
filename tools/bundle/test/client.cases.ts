import test from "ava";
import { installedBytesMax, problemsOf } from "../client.ts";

const fine = {
  files: [
    "cluster/client/connect.ts",
    "log-engine/errors.ts",
    "state-machine/values/values.ts",
    "store/errors.ts",
  ],
  imports: ["ws", "node:crypto"],
  typeImports: ["node:http"],
  dependencies: ["ws"],
  installedBytes: installedBytesMax,
};

test("the client's build refuses the code of a node", (t) => {
  t.deepEqual(problemsOf(fine), []);
  for (const file of [
    "queue/core/machine.ts",
    "service-kit/disk-state/sqlite-file.ts",
    "transport/zmtp/curve.ts",
    "storage/journal/group-commit/committer.ts",
    "log-engine/node/log-node.ts",
    "host/create-host.ts",
    "cluster/node/start-cluster.ts",
    "service-kit/client-protocol/gateway/gateway.ts",
  ])
    t.regex(problemsOf({ ...fine, files: [file] }).join(), /is server code/, file);
});

test("the client's build refuses other modules, unused dependencies, foreign types and too many bytes", (t) => {
  const problems = (more) => problemsOf({ ...fine, ...more }).join();
  t.regex(problems({ imports: ["ws", "zeromq"] }), /loads zeromq/);
  t.regex(problems({ imports: ["ws", "node:sqlite"] }), /loads node:sqlite/);
  t.regex(problems({ imports: [] }), /does not load ws/);
  t.regex(problems({ typeImports: ["ws"] }), /types import ws/);
  t.regex(problems({ installedBytes: installedBytesMax + 1 }), /the limit is/);
});
