// The trials of MySQL, whose server starts too slowly for `npm test`.
import "./mysql.test.ts?MySQL";
import "./mysql-replicas.cases.ts";
