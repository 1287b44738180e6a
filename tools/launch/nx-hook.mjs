// nx runs each script with pnpm, but first removes the workspace's node_modules from the search path. So `npx nx` would need a
// global pnpm. Our nx plugin exports this hook, whose changes to the environment reach all tasks.
import { pnpmOn, searchPathWithPnpm } from "./workspace.mjs";

export async function preTasksExecution() {
  if (pnpmOn(process.env.PATH) === undefined) process.env.PATH = await searchPathWithPnpm(process.execPath);
}
