// These cases share real servers. In one file with them, the simulated cases would count as real, and be repeated.
import "./postgres.cases.ts";
import "./sqlite.cases.ts";
import "./adapters.cases.ts";
