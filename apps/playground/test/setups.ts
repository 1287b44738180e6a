import type { Setup } from "../src/run/setup.ts";

export const setupsOf = async (page: string): Promise<readonly Setup[]> =>
  (await import(`../src/pages/${page}.ts`)).setups;
