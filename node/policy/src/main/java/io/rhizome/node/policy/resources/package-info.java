// SPDX-License-Identifier: Apache-2.0
/**
 * User-declared resources: YAML documents with {@code kind}, {@code name} and {@code spec},
 * validated against the JSON Schemas under {@code /schemas}. Start reading at {@link
 * io.rhizome.node.policy.resources.ResourceYaml}. Depends on {@code outbound}, {@code problem}, the
 * root package of policy, the module {@code node/base/text}, and the scheduler's router registry.
 */
@NullMarked
package io.rhizome.node.policy.resources;

import org.jspecify.annotations.NullMarked;
