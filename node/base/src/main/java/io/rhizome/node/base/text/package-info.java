// SPDX-License-Identifier: Apache-2.0
/**
 * Text utilities: escaping, globs, searches and protobuf messages as JSON. Depends on no other
 * package of the node.
 */
@NullMarked
package io.rhizome.node.base.text;

import org.jspecify.annotations.NullMarked;
