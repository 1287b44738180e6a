import { BoundedLoads, HashRing } from "@coterie/hashing";
import { LIVE, type Row, row, three } from "../row.ts";

export const rows: Readonly<Record<string, Row>> = {
  "hashing.owners": row(480_000, () => {
    const ring = new HashRing([...three]);
    return (at) => ring.owners(`key ${at}`, 2);
  }),
  "hashing.add": row(4_800, () => {
    const ring = new HashRing([...three]);
    return (at) => {
      ring.add(`node ${at}`);
      ring.owner(at);
      ring.remove(`node ${at}`);
    };
  }),
  "hashing.assign": row(240_000, () => {
    const loads = new BoundedLoads(new HashRing([...three]));
    return (at) => [loads.assign(`key ${at}`), loads.release(`key ${at - LIVE}`)];
  }),
};
