// Reads a gigabyte, or another number of bytes, from another node in constant memory. Run: node stream.ts [BYTES]
import { createStreams, createZmqTransport, systemClock } from "@coterie/transport";

const clock = systemClock();
const total = Number(process.argv[2] ?? 1024 ** 3);
const piece = new Uint8Array(1024 * 1024);
const writer = await createZmqTransport({ id: "writer", listen: "tcp://127.0.0.1:*" });
const offered = createStreams({ transport: writer, clock });
// A reader resumes at its offset, even after the writer has restarted. So other bytes need another name.
offered.offer("snapshot-17", function* (offset) {
  for (let at = offset; at < total; at += piece.length) yield piece.subarray(0, total - at);
});

const reader = await createZmqTransport({ id: "reader", listen: "tcp://127.0.0.1:*" });
reader.connect("writer", writer.address);
const streams = createStreams({ transport: reader, clock });
let bytes = 0;
for await (const chunk of streams.fetch("writer", "snapshot-17")) bytes += chunk.length;
console.log(`${bytes} bytes, ${Math.round(process.memoryUsage().rss / 1024 ** 2)} MiB resident`);

await streams.close();
await offered.close();
await reader.close();
await writer.close();
