// `npm run lock`: updates pnpm-lock.yaml after a change to a package.json or to the catalog, and installs the result.
import { findNode, runPnpm } from "./workspace.mjs";

const args = ["install", "--no-frozen-lockfile", "--reporter=append-only"];
await runPnpm(await findNode(), args, "updating pnpm-lock.yaml");
