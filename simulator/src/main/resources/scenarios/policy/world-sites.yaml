# The sites of the scenarios hub, hierarchy and mesh.
{kind: Site, name: virginia, spec: {tier: hub, region: america}}
---
{kind: Site, name: frankfurt, spec: {tier: region, region: europe}}
---
{kind: Site, name: singapore, spec: {tier: region, region: asia}}
---
{kind: Site, name: chicago, spec: {tier: edge, region: america}}
---
{kind: Site, name: dallas, spec: {tier: edge, region: america}}
---
{kind: Site, name: madrid, spec: {tier: edge, region: europe}}
---
{kind: Site, name: warsaw, spec: {tier: edge, region: europe}}
---
{kind: Site, name: jakarta, spec: {tier: edge, region: asia}}
---
{kind: Site, name: manila, spec: {tier: edge, region: asia}}
