version: v2
clean: true
plugins:
  - local: protoc-gen-ts_proto
    out: test/gen
    opt:
      - esModuleInterop=true
      - importSuffix=.ts
      - forceLong=number
      - outputServices=generic-definitions
      - outputJsonMethods=false
      - outputPartialMethods=false
      - useDate=false
      - annotateFilesWithVersion=false
