// SPDX-License-Identifier: Apache-2.0
/**
 * What a client needs only at nodes of release 0.6. The next release deletes this package and the
 * calls to it.
 */
@NullMarked
package io.rhizome.client.previous;

import org.jspecify.annotations.NullMarked;
