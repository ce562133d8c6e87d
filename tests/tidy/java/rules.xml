<?xml version="1.0" encoding="UTF-8"?>
<ruleset name="Columba" xmlns="http://pmd.sourceforge.net/ruleset/2.0.0">
  <description>PMD's recommended rules</description>
  <rule ref="rulesets/java/quickstart.xml">
    <!-- Each program is a few files that javac compiles where they lie. -->
    <exclude name="NoPackage"/>
    <!-- The comparison runs on loopback. -->
    <exclude name="AvoidUsingHardCodedIP"/>
    <!-- It reports every next++ that is used. -->
    <exclude name="AssignmentInOperand"/>
    <!-- "text".equals(word) would hide a null that is a bug. -->
    <exclude name="LiteralsFirstInComparisons"/>
  </rule>
</ruleset>
