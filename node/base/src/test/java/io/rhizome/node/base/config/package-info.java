// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.base.config;

import org.jspecify.annotations.NullMarked;
