// `npm run lock`: updates pnpm-lock.yaml after a change to a package.json or to the catalog, and installs the result.
import { findNode, install, runPnpm } from "./workspace.mjs";

const args = ["install", "--no-frozen-lockfile", "--reporter=append-only", ...process.argv.slice(2)];
const node = await findNode();
await runPnpm(node, args, "updating pnpm-lock.yaml");
// pnpm has removed the link to itself from node_modules/.bin.
await install(node);
