// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.resources;

import io.rhizome.node.policy.ResourceKey;
import java.util.OptionalLong;

/**
 * A validated resource document. Immutable.
 *
 * @param where the prefix for error messages, {@code file:line: }
 * @param key the declared resource
 * @param version the policy version that the document is based on, if given
 * @param body the spec as canonical JSON
 */
public record ResourceDocument(String where, ResourceKey key, OptionalLong version, String body) {}
