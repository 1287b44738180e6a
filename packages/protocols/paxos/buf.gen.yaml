version: v2
clean: true
plugins:
  - local: protoc-gen-ts_proto
    out: src/gen
    opt:
      - Mlog.proto=@coterie/log-engine
      - Mleader.proto=@coterie/replication/internal
      - esModuleInterop=true
      - importSuffix=.ts
      - forceLong=number
      - outputServices=false
      - outputJsonMethods=false
      - outputPartialMethods=false
      - outputTypeRegistry=false
      - oneof=unions-value
      - unrecognizedEnum=false
      - enumsAsLiterals=true
      - useDate=false
      - removeEnumPrefix=true
      - annotateFilesWithVersion=false
