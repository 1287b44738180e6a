// The tests of the main job. A plain `npm test` runs only the files named main.
import "./kv/model.cases.ts";
import "./calls.cases.ts";
import "./watches/watches.cases.ts";
