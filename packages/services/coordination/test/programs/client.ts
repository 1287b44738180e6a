// A client in a process of its own, which does what its parent says: `[number, call, ...arguments]`.
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { type Cache, createCoordination } from "../../src/index.ts";

const { id, directory, member, keys, peers, rights } = JSON.parse(process.argv[2]!);
const host = await createHost({
  id,
  listen: "tcp://127.0.0.1:*",
  directory,
  peers: { a: member },
  transport: { security: { ...keys, peers: new Map(Object.entries(peers)) } },
});
const coordination = await createCoordination(host, {
  log: createRaft,
  voters: ["a"],
  votes: false,
  rights,
  timeoutMs: 120_000,
});
const { files } = coordination;
const seen: string[] = [];
let cache: Cache | undefined;

const calls: Record<string, (...given: string[]) => unknown> = {
  read: async (path) => (await files.read(path!))?.content,
  write: (path, content) => files.write(path!, content!).then(() => "written"),
  lock: (name) => coordination.withLock(name!, () => "held"),
  async cache(folder) {
    cache = files.cache(folder!);
    while (!cache.isCurrent) await new Promise((resolve) => setTimeout(resolve, 20));
    return "current";
  },
  cached: async (path) => (await cache!.read(path!))?.content,
  async watch(folder, from) {
    for await (const { path } of files.watch(folder!, { from: Number(from) })) seen.push(path);
  },
  seen: () => seen,
};

// The test may have been ended with its parent.
process.on("disconnect", () => process.exit());
process.on("message", async ([number, call, ...given]: string[]) => {
  try {
    process.send!([number, { answer: await calls[call!]!(...given) }]);
  } catch (error) {
    process.send!([number, { refused: (error as { code: unknown }).code }]);
  }
});
process.send!([0]);
