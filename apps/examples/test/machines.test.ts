// Composed stacks on machines whose disks come back empty or old, and whose addresses are reused.
import "./machines/emptied-voters.cases.ts";
import "./machines/reused-addresses.cases.ts";
