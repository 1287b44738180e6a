// These cases share a real server. In one file with them, the simulated cases would count as real, and be repeated.
import "./postgres.cases.ts";
import "./adapters.cases.ts";
