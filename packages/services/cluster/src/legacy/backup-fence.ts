// Keeps 1.x out of a backup that began with format 3 or lower. 1.x refuses to restore a later point, but it could restore an older
// one, or recover an old folder, and then begin a branch. Before it does so, it parses all claims above the last branch. So one of
// them is a fence, which is no JSON. The segments stay readable, so that a replaced 1.x cluster still sees that it must stop.
import { claimName, type SegmentHeader } from "../backup/format/layout.ts";
import { isDamage, type Objects } from "../backup/format/objects.ts";

/** The parser's error quotes a text of up to 20 characters in full. */
const fence = "Needs Coterie 2.0.0";
const lastOf1x = 7;

export const isOf1x = ({ clusterVersion = 0 }: SegmentHeader): boolean => clusterVersion <= lastOf1x;

/** Resolves with false if another process has taken this claim. */
export const addFence = (root: Objects, claim: number): Promise<boolean> =>
  root.create(claimName(claim), [Buffer.from(fence)]);

/** Whether one of the claims between two branches is a fence. A missing or damaged claim is none. */
export async function hasFence(root: Objects, after: number, before: number): Promise<boolean> {
  for (let claim = before - 1; claim > after; claim--)
    try {
      if (isFence(await root.read(claimName(claim)))) return true;
    } catch (error) {
      if (!isDamage(error)) throw error;
    }
  return false;
}

export const isFence = (claim: Buffer): boolean => String(claim) === fence;
