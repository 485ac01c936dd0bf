# SPDX-License-Identifier: MIT
../../openapi/aryavarth.yaml:
  # The description itself is a free-form object. With `properties`, generated clients would get
  # another type for it.
  no-required-schema-properties-undefined:
    - '#/components/responses/OpenapiJson/content/application~1json/schema/required/0'
    - '#/components/responses/OpenapiJson/content/application~1json/schema/required/1'
    - '#/components/responses/OpenapiJson/content/application~1json/schema/required/2'
    - '#/components/responses/OpenapiJson/content/application~1json/schema/required/3'
