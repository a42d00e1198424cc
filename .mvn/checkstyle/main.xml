<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN"
        "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!--
    Enforces size limits and package documentation; the formatter handles all other style rules.

    To exceed a limit, add a justification on the line above the method (for FileLength, on the first line of the
    file). Suppressions without a reason are not accepted:

        // Justification for MethodLength: the rule of phase 2b reads like the paper only in one piece.
-->
<module name="Checker">
    <property name="charset" value="UTF-8"/>
    <property name="severity" value="error"/>
    <module name="SuppressWithNearbyTextFilter">
        <property name="nearbyTextPattern"
                  value="// Justification for (MethodLength|FileLength|ParameterNumber): \S.{19,}"/>
        <property name="checkPattern" value="$1"/>
        <property name="lineRange" value="1"/>
    </module>
    <module name="FileLength">
        <property name="fileExtensions" value="java"/>
        <property name="max" value="500"/>
    </module>
    <module name="JavadocPackage"/>
    <module name="TreeWalker">
        <module name="MethodLength">
            <property name="max" value="60"/>
        </module>
        <module name="ParameterNumber">
            <!-- Record components are exempt, because they are accessed by name. -->
            <property name="tokens" value="METHOD_DEF, CTOR_DEF"/>
            <property name="max" value="6"/>
            <property name="ignoreOverriddenMethods" value="true"/>
        </module>
    </module>
</module>
