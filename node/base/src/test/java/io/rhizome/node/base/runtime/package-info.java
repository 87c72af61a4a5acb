// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.base.runtime;

import org.jspecify.annotations.NullMarked;
