import { counted, type TableUnderTest, textOf } from "./table.ts";

// biome-ignore lint/suspicious/noExplicitAny: peers are foreign packages, and their types are not installed here.
type Foreign = any;

/** Values are addressed by their hash, and are in memory on about 20 nodes. */
export async function startBittorrentDht(Client: Foreign, count: number): Promise<TableUnderTest> {
  const nodes: Foreign[] = [];
  const hashes = new Map<number, Uint8Array>();
  let bootstrap: readonly string[] | false = false;
  let requests = 0;
  const start = async (): Promise<void> => {
    const node = new Client({ bootstrap });
    counted(node._rpc.socket, "query", () => requests++);
    // Requests to a node that was just stopped fail, which is part of the test.
    node.on("error", () => {});
    await new Promise<void>((resolve) => node.listen(0, "127.0.0.1", resolve));
    if (bootstrap)
      await new Promise<void>((resolve) => (node.ready ? resolve() : node.once("ready", resolve)));
    nodes.push(node);
    bootstrap = [`127.0.0.1:${node.address().port}`];
  };
  for (let i = 0; i < count; i++) await start();
  const at = (number: number): Foreign => nodes[number % nodes.length];
  const call = <Answer>(
    act: (done: (error: Error | null, answer: Answer) => void) => void,
  ): Promise<Answer> =>
    new Promise((resolve, reject) => act((error, answer) => (error ? reject(error) : resolve(answer))));
  return {
    async put(number) {
      hashes.set(number, await call((done) => at(number).put({ v: Buffer.from(textOf(number)) }, done)));
    },
    async get(number) {
      if (!(await call((done) => at(number * 7 + 1).get(hashes.get(number), done))))
        throw new Error(`${number} is not found`);
    },
    async replace() {
      await start();
      await call((done) => nodes.shift().destroy(done));
    },
    requests: () => requests,
    async stop() {
      await Promise.all(nodes.map((node) => call((done) => node.destroy(done))));
    },
  };
}
