// All checks of the specification: `npm run nx -- spec @coterie/cluster`.
import { plant } from "@coterie/simulation/plant";
import { main } from "@coterie/test-support/specification";
import { specification } from "./checks.ts";

const bug = specification.bugs.find(({ name }) => name === process.argv[2]);
if (bug) plant(bug);
// Modules that may contain the bug must be loaded after it was planted.
await main(specification, await import("./runs.ts"), 20, bug);
