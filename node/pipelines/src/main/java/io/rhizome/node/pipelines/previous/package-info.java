// SPDX-License-Identifier: Apache-2.0
/**
 * The code that nodes of release 0.6 need from pipelines. The next release deletes this package and
 * the calls to it. Depends on {@code sources}.
 */
@NullMarked
package io.rhizome.node.pipelines.previous;

import org.jspecify.annotations.NullMarked;
