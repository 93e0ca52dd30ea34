# DocFX itself leaves out members with [EditorBrowsable(Never)].
apiRules:
  - exclude:
      uidRegex: ^OrleansCodeGen
  - exclude:
      uidRegex: ^System\.(Object|ValueType|Attribute|Exception)\.
