// Runs one node: node src/serve.ts ID ZONE CLIENT_PORT
import { createHost } from "@coterie/host";
import { createStack, type Part } from "@coterie/stack";
import { createRpc } from "@coterie/transport";
import { serveApi } from "./api.ts";
import { openBilling } from "./billing.ts";

process.on("disconnect", () => process.exit());
const [id = "", zone, listen = ""] = process.argv.slice(2);
const { PEERS = "", DATA = "data/billing", APP_TOKEN: app = "", ADMIN_TOKEN: admin = "" } = process.env;
const addresses = Object.fromEntries(PEERS.split(",").map((peer) => peer.split("=")));
const directory = `${DATA}/${id}`;
const print = (_fields: object, text: string) => console.log(`${id}: ${text}`);
const logger = { info: print, warn: print, error: print };
const host = await createHost({ id, listen: addresses[id], peers: addresses, directory, logger });
host.failed.addEventListener("abort", () => process.exit(1));

const parts = { billing: (part: Part) => openBilling(host, part) };
const options = { name: "billing", rpc: createRpc(host), addresses, founds: true, zone, parts };
const stack = await createStack(host, { ...options, onRemoved: () => process.exit(2) });
await stack.join({ timeoutMs: Number.POSITIVE_INFINITY });
const { url } = await serveApi(host, stack, { listen, app, admin });
console.log(`${id} serves clients at ${url} in process ${process.pid}`);
process.send?.("ready");
