// SPDX-License-Identifier: Apache-2.0
/**
 * The code that nodes of release 0.6 need from this module. The next release deletes this package
 * and the calls to it. Imports nothing of this layer.
 */
@NullMarked
package io.rhizome.node.serving.previous;

import org.jspecify.annotations.NullMarked;
