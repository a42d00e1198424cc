package io.assent.system.compatibility;

import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Describes Java types as sorted lines of text, one fact per line, each starting with the type's name. A later version
 * is compatible if it keeps every line and adds no {@linkplain #isObligation obligation}.
 */
final class Signatures {

    private static final String OBLIGATION = " requires ";

    private Signatures() {}

    /** Returns the roots and all project types that are reachable through their signatures, except internal ones. */
    static Set<Class<?>> closure(Collection<Class<?>> roots, InternalApi internal) {
        Set<Class<?>> found = new HashSet<>();
        Set<Type> visited = new HashSet<>();
        Deque<Type> pending = new ArrayDeque<>(roots);
        while (!pending.isEmpty()) {
            Type next = pending.pop();
            if (visited.add(next) && !(next instanceof Class<?> reached && internal.contains(reached))) {
                if (next instanceof Class<?> type && isProjectType(type) && isVisible(type.getModifiers())) {
                    found.add(type);
                }
                referencedBy(next, internal).forEach(pending::add);
            }
        }
        return found;
    }

    private static Stream<? extends Type> referencedBy(Type type, InternalApi internal) {
        return switch (type) {
            case Class<?> array when array.isArray() -> Stream.of(array.componentType());
            case Class<?> own
            when isProjectType(own) && isVisible(own.getModifiers()) ->
                Stream.<Type>concat(supertypes(own), members(own, internal).flatMap(Signatures::typesOf));
            case ParameterizedType generic ->
                Stream.concat(Stream.of(generic.getRawType()), Stream.of(generic.getActualTypeArguments()));
            case WildcardType wildcard ->
                Stream.concat(Stream.of(wildcard.getUpperBounds()), Stream.of(wildcard.getLowerBounds()));
            case TypeVariable<?> variable -> Stream.of(variable.getBounds());
            case GenericArrayType array -> Stream.of(array.getGenericComponentType());
            default -> Stream.empty();
        };
    }

    private static Stream<Type> typesOf(Member member) {
        if (member instanceof Executable executable) {
            return Stream.of(
                            Stream.of(executable.getAnnotatedReturnType().getType()),
                            Stream.of(executable.getGenericParameterTypes()),
                            Stream.of(executable.getGenericExceptionTypes()))
                    .flatMap(types -> types);
        }
        return Stream.of(((Field) member).getGenericType());
    }

    /** Returns the facts about the types that compiled programs rely on. */
    static SortedSet<String> of(Collection<Class<?>> types) {
        return of(types, InternalApi.NONE);
    }

    /** Returns the facts about the types, without those about internal members. */
    static SortedSet<String> of(Collection<Class<?>> types, InternalApi internal) {
        SortedSet<String> lines = new TreeSet<>();
        for (Class<?> type : types) {
            String name = type.getName();
            if (isVisible(type.getModifiers())) {
                lines.add(name + " is " + kind(type));
            }
            boolean extensible = !Modifier.isFinal(type.getModifiers()) && !type.isSealed();
            if (extensible && !type.isAnnotation()) {
                lines.add(name + " is extensible");
            }
            supertypes(type)
                    .filter(parent -> isVisible(parent.getModifiers()) && isRelevant(parent))
                    .forEach(parent -> lines.add(name + " extends " + parent.getName()));
            members(type, internal).forEach(member -> {
                lines.add(name + " has " + describe(member));
                if (extensible && member instanceof Method method && mustBeImplemented(method)) {
                    lines.add(name + OBLIGATION + describe(method));
                }
            });
        }
        return lines;
    }

    /** Returns whether the line names a method that an implementation, or a use of an annotation, must provide. */
    static boolean isObligation(String line) {
        return line.contains(OBLIGATION);
    }

    /** Returns the name of the type that a line describes. */
    static String typeName(String line) {
        return line.substring(0, line.indexOf(' '));
    }

    private static boolean mustBeImplemented(Method method) {
        return Modifier.isAbstract(method.getModifiers()) && method.getDefaultValue() == null;
    }

    private static String kind(Class<?> type) {
        if (type.isInterface()) {
            return type.isAnnotation() ? "an annotation" : "an interface";
        }
        return Modifier.isAbstract(type.getModifiers()) ? "an abstract class" : "a class";
    }

    /** Leaves out the JDK's interfaces that every enum or exception has, which vary between JDK versions. */
    private static boolean isRelevant(Class<?> parent) {
        return parent != Object.class && !parent.getName().startsWith("java.lang.constant.");
    }

    private static Stream<Class<?>> supertypes(Class<?> type) {
        return Stream.<Class<?>>concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                .flatMap(parent -> Stream.concat(Stream.of(parent), supertypes(parent)));
    }

    /** Includes inherited members, so that a member may move to a supertype. */
    private static Stream<Member> members(Class<?> type, InternalApi internal) {
        Stream<Member> methodsAndFields = Stream.concat(Stream.of(type), supertypes(type))
                .filter(Signatures::isProjectType)
                .flatMap(owner ->
                        Stream.concat(Stream.of(owner.getDeclaredMethods()), Stream.of(owner.getDeclaredFields())));
        return Stream.concat(Stream.of(type.getDeclaredConstructors()), methodsAndFields)
                .filter(member ->
                        isVisible(member.getModifiers()) && !member.isSynthetic() && !internal.contains(member));
    }

    private static String describe(Member member) {
        String modifiers =
                Modifier.toString(member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED | Modifier.STATIC));
        if (member instanceof Executable executable) {
            String name = member instanceof Method method
                    ? method.getGenericReturnType().getTypeName() + " " + method.getName()
                    : "<init>";
            Type[] thrown = executable.getGenericExceptionTypes();
            return modifiers + " " + name + "(" + names(executable.getGenericParameterTypes()) + ")"
                    + (thrown.length == 0 ? "" : " throws " + names(thrown));
        }
        return modifiers + " " + ((Field) member).getGenericType().getTypeName() + " " + member.getName();
    }

    private static String names(Type[] types) {
        return Stream.of(types).map(Type::getTypeName).collect(Collectors.joining(", "));
    }

    private static boolean isProjectType(Class<?> type) {
        return type.getName().startsWith("io.assent.");
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }
}
