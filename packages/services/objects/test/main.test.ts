// The tests of the main job. A plain `npm test` runs only the files named main.
import "./calls/calls.cases.ts";
import "./workflows/workflows.cases.ts";
