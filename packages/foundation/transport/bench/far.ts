// The other process: runs the far end of every contender until its parent exits.
import { type KeyPair, keysFromSecret } from "@coterie/transport";
import type { FarEnd } from "./contenders/contender.ts";
import { farCoterie } from "./contenders/coterie.ts";
import { farGrpc } from "./contenders/grpc.ts";
import { farNet } from "./contenders/net.ts";
import { farHttps } from "./contenders/undici.ts";
import { farZeromq } from "./contenders/zeromq.ts";

const peersFolder = process.argv[2]!;
const withoutPeer = process.argv[3] === "without-grpc";
const keys = JSON.parse(process.argv[4]!) as Record<"near" | "far", KeyPair>;
const trusted = new Map(Object.entries(keys).map(([id, { publicKey }]) => [id, publicKey]));
const ends: Record<string, FarEnd | undefined> = {
  coterie: await farCoterie(),
  curve: await farCoterie({ security: { ...keys.far, peers: trusted } }),
  secret: await farCoterie({ security: keysFromSecret(process.argv[5]!) }),
  zeromq: await farZeromq(),
  net: await farNet(),
  https: await farHttps(process.argv[5]!),
  grpc: withoutPeer ? undefined : await farGrpc(peersFolder),
};

process.on("disconnect", () => process.exit(0));
process.on("SIGTERM", () => process.exit(0));
process.on("message", ({ end, count }: { end: string; count: number }) => {
  if (end === "stall") Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, count);
  else {
    ends[end]!.expect(count, () => process.send!("done"));
    process.send!("ready");
  }
});
process.send!(Object.fromEntries(Object.entries(ends).map(([name, end]) => [name, end?.address])));
