// The tests of the main job. A plain `npm test` runs only the files named main.
import "./multicast/multicast.cases.ts";
