// SPDX-License-Identifier: Apache-2.0
/**
 * The fields that nodes of release 0.6 need to find in messages. The next release deletes this
 * package, the calls to it, and the fields that it sets. Imports only the generated messages.
 */
@NullMarked
package io.rhizome.node.protocol.previous;

import org.jspecify.annotations.NullMarked;
