<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN"
        "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- Test methods have no length limit, but test files do. -->
<module name="Checker">
    <property name="charset" value="UTF-8"/>
    <property name="severity" value="error"/>
    <module name="SuppressWithNearbyTextFilter">
        <property name="nearbyTextPattern" value="// Justification for (FileLength): \S.{19,}"/>
        <property name="checkPattern" value="$1"/>
        <property name="lineRange" value="1"/>
    </module>
    <module name="FileLength">
        <property name="fileExtensions" value="java"/>
        <property name="max" value="500"/>
    </module>
</module>
