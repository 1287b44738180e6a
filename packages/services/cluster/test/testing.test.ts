import "./simulate-cluster.cases.ts";
import "./test-cluster.cases.ts";
