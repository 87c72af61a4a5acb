// SPDX-License-Identifier: Apache-2.0
/**
 * The code that nodes of release 0.6 need from this module. The next release deletes this package
 * and the calls to it.
 */
@NullMarked
package io.rhizome.node.models.previous;

import org.jspecify.annotations.NullMarked;
