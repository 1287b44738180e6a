import { jsonCodec, type Report, registers, simulate } from "@coterie/simulation";

/** The shrunk failure of a map that confirms a write before the other node has it. A second channel only makes noise. */
export async function failure(): Promise<Report> {
  const report = await simulate({
    name: "<naive>",
    nodes: 2,
    node({ id, transport, clock }, nodes) {
      const other = nodes.find((one) => one !== id)!;
      const values = new Map();
      const [writes, chatter] = ["writes", "chatter"].map((name) => transport.open(name, jsonCodec()));
      writes.receive((_, { key, value }) => values.set(key, value));
      const chat = (): void => {
        chatter.send(other, "hello");
        clock.wake(clock.now() + 100, chat);
      };
      chat();
      return {
        get: (key) => values.get(key) ?? null,
        put(key, value) {
          values.set(key, value);
          writes.send(other, { key, value, note: `</script><b>bold</b>${"x".repeat(200)}` });
        },
      };
    },
    workload: registers({
      get: (node, key) => node.get(key),
      put: (node, key, value) => node.put(key, value),
    }),
    seed: 1,
  });
  return await report.shrink();
}
